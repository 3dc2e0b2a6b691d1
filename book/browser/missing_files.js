// Offers to reload a page that lacks a script or a style sheet. The build inlines this file, so it needs no other.
addEventListener("error", function offerReload({ target }) {
  if (!(target instanceof Element && target.matches("script, [rel=stylesheet]"))) return;
  removeEventListener("error", offerReload, true);
  const show = () => document.body.insertAdjacentHTML("afterbegin", `<p role=alert
    style="position:sticky;top:0;z-index:3000;grid-column:1/-1;margin:0;padding:.5em 1em;background:#fff4d6;color:#000">Part of
    this page could not be loaded. <button style="border:1px solid;padding:0 .5em" onclick=location.reload()>Try again</button></p>`);
  if (document.body) show();
  else addEventListener("DOMContentLoaded", show);
}, true);

// Offers to reload a page that lacks a script or a style sheet. The build inlines this file, so it needs no other.
addEventListener("error", function offerReload({ target }) {
  if (!(target instanceof Element && target.matches("script, link[rel=stylesheet]"))) return;
  removeEventListener("error", offerReload, true);
  const notice = Object.assign(document.createElement("p"), { role: "alert" });
  const button = Object.assign(document.createElement("button"), { onclick: () => location.reload() });
  notice.style.cssText = "position:sticky;top:0;z-index:3000;grid-column:1/-1;margin:0;padding:.5em 1em;background:#fff4d6;color:#1b222b";
  button.style.cssText = "padding:.1em .6em;border:1px solid;border-radius:6px;background:none;color:inherit";
  button.append("Try again");
  notice.append("Part of this page could not be loaded. ", button);
  if (document.body) document.body.prepend(notice);
  else addEventListener("DOMContentLoaded", () => document.body.prepend(notice));
}, true);

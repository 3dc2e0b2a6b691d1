// Ranks the results of Sphinx's search, and takes their excerpts from the prose. book/tooling/search.py provides the subjects.
(() => {
  "use strict";

  // The points for a perfect match. A page adds up the first five, and the others are results of their own.
  // Sphinx gives a definition in the glossary another 100, which puts it just behind the chapter that introduces the term.
  const POINTS = { title: 1000, term: 400, name: 300, heading: 200, words: 60, qualifiedName: 2000, definition: 280, apiName: 300, section: 280, method: 250 };
  const EXCERPT = 240, LEAD = 80; // characters in all, and before the first match
  const NOT_PROSE = ".text_html, .headerlink, .admonition-title, .extra-note, .when-design, .approach-label, .cell-source > summary, script, style";
  const PAGES = JSON.parse(document.getElementById("search-subjects").textContent);
  const stemmer = new Stemmer();

  // British spellings, as in "linearisability", "analyse", "neighbour", "datacentre", "defence" and "acknowledgement".
  const SPELLINGS = [[/(?<=..[iy])s(?=e|ing|a[bt])/i, "z"], [/(?<=...)our/i, "or"], [/tre(?=s?$)/i, "ter"], [/(?<=en)ce(?=s?$)/i, "se"], [/(?<=dg)e(?=ment)/i, ""]];
  const isIndexed = (word) => Object.hasOwn(Search._index.terms, stemmer.stemWord(word.toLowerCase()));
  // Only a spelling that the book has replaces the reader's, so "promise" and "sequence" stay.
  const american = (word) => SPELLINGS.map((rule) => word.replace(...rule)).find((each) => each !== word && isIndexed(each)) ?? word;

  // Sphinx ignores numbers, so it would find nothing for the course's number.
  const normalize = (query) => query.replace(/(?:MIT\s+)?\b6\.(?:824|5840)\b/gi, "MIT").replace(/\w+/g, american), runQuery = Search.query;
  Search.query = (query) => runQuery(normalize(query));

  // Sphinx's text advises selecting more categories, which this search does not have.
  Documentation.TRANSLATIONS[
    "Your search did not match any documents. Please make sure that all words are spelled correctly and that you've selected enough categories."
  ] = "No page has all of these words. Check their spelling, or try fewer words.";

  const currentQuery = () => normalize(new URLSearchParams(location.search).get("q") ?? "").trim().toLowerCase();
  const stems = (text) => splitQuery(text.toLowerCase()).filter((word) => !stopwords.includes(word)).map((word) => stemmer.stemWord(word));
  const isSame = (text, words) => stems(text).join() === words.join();

  // Return 1 if the words are a whole phrase of the text, as "leader election" is in "Raft: consensus and leader election".
  // If the text only contains them, return at most 0.5, and more for a shorter text.
  function fit(text, words) {
    const all = stems(text);
    if (!words.length || !words.every((word) => all.includes(word))) return 0;
    const phrases = [text, ...text.split(":"), ...text.split(/[:,]| and /)];
    return phrases.some((phrase) => isSame(phrase, words)) ? 1 : 0.25 + 0.25 * Math.min(1, words.length / all.length);
  }

  function pagePoints({ title, terms, names, headings }, words) {
    const bestFit = (texts) => Math.max(0, ...texts.map((text) => fit(text, words)));
    // No single phrase has both words of "Raft lab", so each word also counts by itself.
    const share = (texts) => {
      const known = new Set(texts.flatMap(stems));
      return words.filter((word) => known.has(word)).length / (words.length || 1);
    };
    return POINTS.title * fit(title, words) + POINTS.term * bestFit(terms)
      + POINTS.name * bestFit(names) + POINTS.heading * bestFit(headings)
      + POINTS.words * (share([title]) + share([title, ...terms, ...headings])) / 2;
  }

  function points([page, title, anchor, apiKind], query) {
    const words = stems(query);
    const bareName = apiKind?.includes("method") ? POINTS.method : POINTS.apiName; // a method's name may be a common word, such as "install"
    if (apiKind) return `.${title.toLowerCase()}`.endsWith(`.${query}`) ? (/[._]/.test(query) ? POINTS.qualifiedName : bareName) : 0;
    if (anchor.startsWith("#term-")) return POINTS.definition * isSame(anchor.slice("#term-".length), words);
    if (anchor) return POINTS.section * fit(title.split(" > ").at(-1), words);
    return pagePoints(PAGES[page], words);
  }

  // Sphinx looks words up in plain objects, so a search for "constructor" would find the inherited property and throw.
  for (const words of [Search._index.terms, Search._index.titleterms]) Object.setPrototypeOf(words, { constructor: undefined });

  // Sphinx's own score, and then the order of the book, decide between results with equal points.
  Scorer.score = (result) => {
    const [page, , , , score] = result;
    return PAGES[page] ? points(result, currentQuery()) + score - PAGES[page].position / 1000 : score;
  };

  // Quote the first paragraph that has the most words of the query. A list item or code is quoted only if it has more.
  Search.makeSearchSummary = (html, keywords, anchor) => {
    const page = new DOMParser().parseFromString(html, "text/html"), target = anchor && page.getElementById(anchor.slice(1));
    const scope = (target && target.matches("dt") ? target.nextElementSibling : target) || page.querySelector("article");
    for (const element of scope.querySelectorAll(NOT_PROSE)) element.remove();
    const texts = ["section > p", "p", "pre"].flatMap((blocks) => [...scope.querySelectorAll(blocks)]).map((block) => block.textContent.replace(/\s+/g, " ").trim());
    // A stem can end in a letter that its word lacks: "retri" stands for "retry".
    const prefixes = [...keywords].map((stem) => stem.replace(/(?<=...)i$/, ""));
    const matches = (text) => prefixes.map((prefix) => text.toLowerCase().search(`(?<![a-z])${prefix}`)).filter((index) => index >= 0);
    const text = texts.reduce((best, each) => (matches(each).length > matches(best).length ? each : best), texts[0] ?? "");
    const first = Math.min(text.length, ...matches(text));
    const start = first === text.length || first < EXCERPT - LEAD ? 0 : text.lastIndexOf(" ", first - LEAD) + 1;
    const rest = text.slice(start), excerpt = rest.length > EXCERPT ? `${rest.slice(0, EXCERPT).replace(/ \S*$/, "")} …` : rest;
    return Object.assign(document.createElement("p"), { className: "context", textContent: `${start ? "… " : ""}${excerpt}` });
  };
})();

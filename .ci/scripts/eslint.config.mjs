// The lint rules. A .js file runs in a page or a worker, and a .mjs or .cjs file runs in Node.js.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  {
    // No comment may turn off either checker for a file.
    linterOptions: { noInlineConfig: true },
    rules: {
      "no-warning-comments": ["error", { terms: ["@ts-nocheck", "@ts-ignore"], location: "anywhere" }],
      eqeqeq: ["error", "smart"],
      "no-var": "error",
      "prefer-const": ["error", { destructuring: "all" }],
    },
  },
  { files: ["**/*.js"], languageOptions: { globals: { ...globals.browser, ...globals.worker } } },
  { files: ["**/*.mjs"], languageOptions: { globals: globals.nodeBuiltin } },
  { files: ["**/*.cjs"], languageOptions: { globals: globals.node } },
  { files: ["tests/book/**/*.js"], languageOptions: { globals: { axe: "readonly" } } },
];

// The stage. In a built site, pages.py replaces this module with one that contains all of the stage's modules.
export { Player } from "../../../autograder/play/scripts/player.js";

/** Leader election: a ranking that every member derives from a randomness beacon. */
export { type RankingContext, rankMembers } from "./ranking.ts";

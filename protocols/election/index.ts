/** Who leads: a ranking that every member computes alike from a beacon. */
export { type RankingContext, rankMembers } from "./ranking.ts";

/** The list of programs that run as garbled circuits. */
import type { GarbledProgram } from "./program.ts";
import { extremes } from "./programs/extremes.ts";
import { largestGroups } from "./programs/largestGroups.ts";
import { largestSite } from "./programs/largestSite.ts";
import { median } from "./programs/median.ts";

export const ALL_GARBLED_PROGRAMS = [
	largestSite,
	largestGroups,
	median,
	extremes,
] as unknown as readonly GarbledProgram[];

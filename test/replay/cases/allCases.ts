import type { Case } from "./case.ts";
import { cohortCases } from "./cohorts.ts";
import { modeCases } from "./modes.ts";
import { personCases } from "./persons.ts";
import { shippedJobCases } from "./shippedJobs.ts";
import { trainCases } from "./train.ts";

export const ALL_CASES: readonly Case[] = [
	...shippedJobCases,
	...modeCases,
	...cohortCases,
	...personCases,
	...trainCases,
];

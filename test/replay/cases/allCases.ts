import type { Case } from "./case.ts";
import { categoryNamesCase } from "./categoryNames.ts";
import { cohortCases } from "./cohorts.ts";
import { formatCases } from "./formats.ts";
import { modeCases } from "./modes.ts";
import { personKeyedCases } from "./persons/keyed.ts";
import { personStatisticsCases } from "./persons/statistics.ts";
import { personTrainingCases } from "./persons/training.ts";
import { shippedJobCases } from "./shippedJobs.ts";
import { studyCases } from "./studies.ts";
import { trainCases } from "./train.ts";
import { validationCases } from "./validations.ts";

export const ALL_CASES: readonly Case[] = [
	...shippedJobCases,
	...modeCases,
	...cohortCases,
	...personTrainingCases,
	...personStatisticsCases,
	...personKeyedCases,
	...studyCases,
	...validationCases,
	...trainCases,
	...formatCases,
	categoryNamesCase,
];

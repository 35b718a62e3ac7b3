/** Every check that a catalog may name. */

import { accessChecks } from "./access.ts";
import { accountabilityChecks } from "./accountability.ts";
import { alertChecks } from "./alerts.ts";
import { dataChecks } from "./data.ts";
import { exposureChecks } from "./exposure.ts";
import { jobChecks } from "./jobs.ts";
import { memberChecks } from "./members.ts";
import { requestChecks } from "./requests.ts";
import { safeguardChecks } from "./safeguards.ts";

export const CHECKS = {
	...accessChecks,
	...accountabilityChecks,
	...alertChecks,
	...dataChecks,
	...exposureChecks,
	...jobChecks,
	...memberChecks,
	...requestChecks,
	...safeguardChecks,
};

export type CheckId = keyof typeof CHECKS;

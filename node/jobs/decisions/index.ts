/** Connects the parts that answer job proposals for this organization. */

import { PersonDecisions } from "./byPerson.ts";
import { PolicyDecisions } from "./byPolicy.ts";
import type { DecisionOptions, DecisionParts } from "./contract.ts";
import { JobCosts } from "./costs.ts";
import { JobJudge } from "./judge.ts";
import { JobOutlook } from "./outlook.ts";
import { JobResponses } from "./responses.ts";

export type JobDecisions = Readonly<ReturnType<typeof connectDecisions>>;

export function connectDecisions(options: DecisionOptions, parts: DecisionParts) {
	const costs = new JobCosts(options, parts);
	const judge = new JobJudge(options, parts);
	const responses = new JobResponses(options, { ...parts, costs });
	const outlook = new JobOutlook(options, { ...parts, costs, judge });
	const byPolicy = new PolicyDecisions(options, { ...parts, judge, responses });
	const byPerson = new PersonDecisions(options, { ...parts, judge, responses, byPolicy });
	return { costs, judge, responses, outlook, byPolicy, byPerson };
}

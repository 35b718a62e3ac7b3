/** Formats the result of `althing job check` for a terminal. */

import { capitalized } from "#src/jobs/results/presentation.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";
import type { Output } from "../common/output.ts";
import { fields, printable } from "../common/text.ts";
import { schemaFitBlocks } from "../data/offerText.ts";
import { costText, disclosureBlocks } from "./disclosureText.ts";
import { planText } from "./planText.ts";

/** Renders the job's disclosure statement, cost and fit to members' schemas, if it can be planned, followed by its problems. */
export function jobCheckText(check: JobCheck, out: Output): string {
	const { problems, cost, plan, schemas, notes = [], unapprovedNote } = check;
	const verdict =
		problems.length === 0
			? "This organization can submit the job. Other members decide for themselves whether to accept it. Nothing was proposed or spent."
			: [
					fields(problems.map((problem) => ["Problem", `${describeProblem(problem)} (${problem.code})`])),
					...problems.flatMap(({ nextStep }) => (nextStep ? printable(nextStep.text) : [])),
				].join("\n");
	if (cost === undefined) return verdict;
	const { disclosure, participants, rounds, budget, ring, derivation = [] } = cost;
	const costs = fields([
		...derivation.map(({ label, value }) => [capitalized(label), value] as const),
		["Participants", participants],
		["Rounds", cost.finishesEarly ? `at most ${rounds}` : rounds],
		...(ring === undefined ? [] : [["Ring", `${ring.bits} bits: ${ring.reason}`] as const]),
		...(budget === undefined ? [] : [["Cost here", costText(budget)] as const]),
	]);
	return [
		...disclosureBlocks(disclosure, out),
		...(plan ? [planText(plan)] : []),
		costs,
		...(schemas ? schemaFitBlocks(schemas) : []),
		...notes,
		...(unapprovedNote === undefined ? [] : [unapprovedNote]),
		verdict,
	].join("\n\n");
}

/** Puts the problem's key before its message, unless the message names the key or its analysis already. */
export function describeProblem({ message, key, analysis }: JobCheck["problems"][number]): string {
	return key === undefined || analysis !== undefined || message.includes(key)
		? message
		: `${key}: ${message}`;
}

import { afterAll, beforeAll, expect, it } from "vitest";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { SENTENCES } from "../../src/techniques/study/findings/shared.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import {
	completePinnedStudy,
	omitSentences,
	STUDY_RULES,
	STUDY_SETTINGS,
} from "../daemon/generatedStudies.ts";
import { runOn } from "../machines.ts";
import { currentProcess } from "../simulator/runtime/system/process.ts";

const REWORDED = "This sentence was reworded.";
const ORIGINAL = { ...SENTENCES };

let fleet: Fleet;

/** Simulated nodes share their modules, so each sentence asks on which machine it is worded. */
async function rewordAt(nodes: readonly FleetNode[]): Promise<void> {
	const findHost = () => currentProcess()?.host;
	const hosts = await Promise.all(nodes.map(({ directory }) => runOn(directory, async () => findHost())));
	for (const [key, word] of Object.entries(ORIGINAL)) {
		// The sentences must stay distinct, because a study lists equal warnings only once.
		const reword = (...facts: unknown[]) =>
			(hosts.includes(findHost()) ? `${REWORDED} ` : "") + Reflect.apply(word, undefined, facts);
		Object.assign(SENTENCES, { [key]: reword });
	}
}

beforeAll(async () => {
	fleet = await Fleet.start(4, () => STUDY_SETTINGS);
	await rewordAt(fleet.nodes.slice(2));
	await fleet.found(STUDY_RULES);
});

afterAll(async () => {
	Object.assign(SENTENCES, ORIGINAL);
	await fleet?.end();
});

/** Returns the sentences of the refusals, and those of the warnings that the certified state holds. */
function listSentences({ analyses }: StudyAnswer): { refusals: string[]; warnings: string[] } {
	const warnings = analyses.flatMap((analysis) => ("refused" in analysis ? [] : (analysis.warnings ?? [])));
	return {
		refusals: analyses.flatMap((analysis) => ("refused" in analysis ? analysis.refused.reason! : [])),
		warnings: warnings.flatMap(({ facts, message }) => (facts === undefined ? [] : message!)),
	};
}

it.each([
	["an exact", "exact warnings", 0],
	["a private", "too much noise", 2],
])("%s study has one final state, and each node's own wording", async (_, name, submitter) => {
	const { answers } = await completePinnedStudy(fleet, fleet.node(submitter), name, `study-${submitter}`);

	expect(answers[1]).toEqual(answers[0]);
	expect(answers[3]).toEqual(answers[2]);
	expect(omitSentences(answers[2])).toEqual(omitSentences(answers[0]));
	expect(JSON.stringify(answers[0])).not.toContain(REWORDED);
	for (const sentences of Object.values(listSentences(answers[2]!))) {
		expect(sentences).not.toHaveLength(0);
		for (const sentence of sentences) expect(sentence).toContain(REWORDED);
	}
});

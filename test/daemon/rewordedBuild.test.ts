/** Four daemons, of which two run a copy of the sources in which every sentence of the current table is changed. */
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { builtProgram } from "../../scripts/builtPackage.ts";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { buildAltered } from "./alteredBuild.ts";
import { Fleet } from "./fleet.ts";
import { completePinnedStudy, omitSentences, STUDY_RULES, STUDY_SETTINGS } from "./generatedStudies.ts";

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });

const REWORDED = "This sentence was reworded.";
// The sentences must stay distinct, because a study lists equal warnings only once.
const REWORDING = `for (const [key, word] of Object.entries(SENTENCES))
	SENTENCES[key] = (...facts) => ${JSON.stringify(`${REWORDED} `)} + word(...facts);\n`;

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.empty();
	const copy = join(fleet.base, "copy");
	await mkdir(copy);
	const reworded = await buildAltered(copy, () =>
		appendFile(join(copy, "src/techniques/study/findings/shared.ts"), REWORDING),
	);

	for (const program of [builtProgram("althing.mjs"), reworded])
		for (let count = 0; count < 2; count++) await fleet.add({ ...STUDY_SETTINGS, program });
	await Promise.all(fleet.nodes.map((node) => node.start()));
	await fleet.found(STUDY_RULES);
});

afterAll(() => fleet?.end());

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

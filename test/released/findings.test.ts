/**
 * Anyone can reword a study's current sentences, because no certified state depends on them.
 *
 * @module-tag core
 */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { findStudySentences } from "../../scripts/releases/studySentences.ts";
import { TEST_NAMES } from "../../src/techniques/study/contract/testNames.ts";
import { writeSentences } from "../../src/techniques/study/findings/writeSentences.ts";
import { readStudies } from "./studies/recording.ts";
import { REWORDED, rewordCurrentTable } from "./studies/rewording.ts";

const { studies } = readStudies("e17b3432");

/** Returns every string in a value, with the key under which it is stored. */
function listStrings(value: unknown, key = ""): [key: string, text: string][] {
	if (typeof value === "string") return [[key, value]];
	if (Array.isArray(value)) return value.flatMap((one) => listStrings(one, key));
	return Object.entries(value ?? {}).flatMap(([field, one]) => listStrings(one, field));
}

describe("with every current sentence reworded", () => {
	// studies.test.ts shows that today's code computes these answers.
	const common = studies.filter(({ study }) => !/of revision 5|performance/.test(study.name));
	it.each(common)("$study.name has a state without a sentence", ({ outcome }) => {
		rewordCurrentTable();

		// Text with a space is a test's name, or is built from the job's formulas and the participants' names.
		const fromJob = ["formula", "term", "terms", "subject", "spline", "analysis", "group", "comparison"];
		const identifiers: string[] = Object.values(TEST_NAMES);
		const texts = listStrings(outcome.answer).filter(
			([key, text]) => text.includes(" ") && !fromJob.includes(key) && !identifiers.includes(text),
		);
		expect(texts).toEqual([]);

		// Every finding fits its schema, so the view writes all of its sentences from the table.
		const shown = listStrings(writeSentences(outcome.answer))
			.filter(([key]) => ["message", "reason", "withheld", "caution"].includes(key))
			.map(([, text]) => text.replaceAll(REWORDED, "").trim());
		expect(new Set(shown)).toEqual(new Set([""]));
	});
});

it("the code that computes an answer has no sentence", () => {
	expect(findStudySentences(join(import.meta.dirname, "../.."), ["contract/testNames.ts"])).toEqual([]);
});

/** The warning about invalid start times hides a small count, as those about other times do. */
import { expect, it } from "vitest";
import { withoutSmallCounts } from "#src/techniques/study/cohort/countedWarnings.ts";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import type { StudySetting } from "#src/techniques/study/contract/table.ts";
import { createFinding } from "#src/techniques/study/findings/shared.ts";
import { writeReleasedSentence } from "#src/techniques/study/released/writeAnswer.ts";
import { publish } from "../presentation/publishing.ts";

const CODE = "study.bad_starts";

function fitWithBadStarts(count: number, revision: number) {
	const rows = Array.from({ length: 200 }, (_, row) => {
		const stop = 10 + ((row * 37) % 90);
		return { start: row < count ? stop : row % 7, stop, died: row % 2, age: 40 + ((row * 13) % 31) };
	});
	const cox = { kind: "cox", formula: "Surv(start, stop, died) ~ age" };
	const { result, text, csv } = publish<CoxFit>(rows, cox, { revision });
	return { certified: result.warnings.find(({ code }) => code === CODE)!.facts!.records, text, csv };
}

it.each([
	{ revision: 5, count: 1, certified: undefined, shown: "some records" },
	{ revision: 5, count: 9, certified: undefined, shown: "some records" },
	{ revision: 5, count: 10, certified: 10, shown: "10 records" },
	// Release 0.4.0 certifies the count, so only the display can hide it.
	{ revision: 4, count: 1, certified: 1, shown: "some records" },
	{ revision: 4, count: 10, certified: 10, shown: "10 records" },
])("revision $revision shows $count as $shown", ({ revision, count, certified, shown }) => {
	const found = fitWithBadStarts(count, revision);
	expect(found.certified).toBe(certified);
	for (const text of [found.text, found.csv]) expect(text).toContain(`before the stop in ${shown}, which`);
});

it.each([true, false])("a stored sentence loses its small count (start with a bound: %s)", (isBounded) => {
	const stored = [1, 9, 10].map((records) => ({
		code: CODE,
		message: writeReleasedSentence(createFinding(CODE, { start: "entry", records, isBounded }), 4),
	}));
	const setting = { smallestCell: 10, hasPersons: false } as StudySetting;

	const hidden = createFinding(CODE, { start: "entry", isBounded });
	expect(withoutSmallCounts({ warnings: stored, records: 200 }, setting)).toEqual([
		hidden,
		hidden,
		stored[2],
	]);
});

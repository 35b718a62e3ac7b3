/** The warning about invalid start times hides a small count, as those about other times do. */
import { expect, it } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { publish } from "../presentation/publishing.ts";

const CODE = "study.bad_starts";

function fitWithBadStarts(count: number) {
	const rows = Array.from({ length: 200 }, (_, row) => {
		const stop = 10 + ((row * 37) % 90);
		return { start: row < count ? stop : row % 7, stop, died: row % 2, age: 40 + ((row * 13) % 31) };
	});
	const cox = { kind: "cox", formula: "Surv(start, stop, died) ~ age" };
	const { result, text, csv } = publish<CoxFit>(rows, cox);
	return { certified: result.warnings.find(({ code }) => code === CODE)!.facts!.records, text, csv };
}

it.each([
	{ count: 1, certified: undefined, shown: "some records" },
	{ count: 9, certified: undefined, shown: "some records" },
	{ count: 10, certified: 10, shown: "10 records" },
])("shows $count as $shown", ({ count, certified, shown }) => {
	const found = fitWithBadStarts(count);
	expect(found.certified).toBe(certified);
	for (const text of [found.text, found.csv]) expect(text).toContain(`before the stop in ${shown}, which`);
});

/** A number that JSON stores as such keeps its value when the texts beside it have a decimal comma. */
import { expect, it } from "vitest";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { planFile } from "#node/training/read/filePlan.ts";
import { scratch } from "../files/tables.ts";

const { saved } = scratch();

/** Returns the counts of the column's ranges that are not empty. Every tenth dose is the text. */
async function tallyDoses(text: string, stated = {}) {
	const lines = Array.from({ length: 3000 }, (_, row) =>
		JSON.stringify({ weight: `${60 + (row % 30)},5`, dose: row % 10 === 0 ? text : 1.234, ill: row % 2 }),
	);
	return withUndescribedFile({ path: saved(lines.join("\n")) }, stated, async (file) => {
		const { tallies } = await planFile({ label: "ill", epsilon: 4 } as never, "patients", file);
		return String(
			tallies.columns.get("dose")!.ranges.flatMap((count, cell) => (count ? `${cell}: ${count}` : [])),
		);
	}).catch((error) => (error.code?.startsWith("data.") ? "refused" : Promise.reject(error)));
}

it.each(["NA", "<LOD", "0,5"])(
	"measures stored numbers beside %s as if the comma were stated",
	async (text) => {
		const expected = await tallyDoses(text, { decimal: "comma" });
		expect(expected).toContain(": 2700");
		const inferred = await tallyDoses(text);
		expect(["refused", expected]).toContain(inferred);
	},
);

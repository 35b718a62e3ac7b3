/** A label that is spelled in two ways must not become four classes. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { planMeasuring } from "#node/data/measuring/measuringPlan.ts";

const root = await mkdtemp(join(tmpdir(), "althing-formats-"));
afterAll(() => rm(root, { recursive: true }));

const lines = (count: number, line: (i: number) => string) =>
	Array.from({ length: count }, (_, i) => line(i));
async function written(name: string, rows: string[]) {
	await writeFile(join(root, name), `${["who,cost,trend", ...rows].join("\n")}\n`);
	return join(root, name);
}
/** The exact tally of `cost`, to which the noise is added. */
const tallied = (path: string) =>
	withUndescribedFile({ path, person: "who" }, {}, async ({ header, publicRows, tally }) => {
		const request = { header, publicRows, label: "trend", declared: new Map(), epsilon: 4, delta: 1e-6 };
		const { kinds, ranges } = (await tally(planMeasuring({ ...request, person: "who" }))).columns.get(
			"cost",
		)!;
		return { numbers: kinds.number, busiestRange: ranges.indexOf(Math.max(...ranges)) };
	});

it("refuses a label that is written both in digits and in words", async () => {
	const labelled = (...labels: string[]) =>
		written(
			`${labels.join()}.csv`,
			lines(300, (i) => `P${i},${i},${labels[i % labels.length]}`),
		);
	await expect(tallied(await labelled("True", "False", "1"))).rejects.toMatchObject({
		code: "data.unknown_label",
	});
	await expect(tallied(await labelled("0", "1", "unknown"))).resolves.toBeDefined();
});

/** No person decides how a file without a schema is read. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { withUndescribedFile } from "../../../../node/data/measuring/fileTallies.ts";
import { planMeasuring } from "../../../../node/data/measuring/measuringPlan.ts";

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

it("one person with many rows does not decide how the others are tallied", { tags: "slow" }, async () => {
	// 200,000 rows in all, so that the engine counts groups of cells.
	const others = lines(100_000, (i) => `P${i % 5000},"${10 + (i % 80)},5",${i % 2 ? "up" : "down"}`);
	const without = await tallied(await written("without.csv", others));
	const withOne = await tallied(
		await written("with.csv", [...others, ...lines(100_001, () => "Q1,void,up")]),
	);
	expect(withOne).toEqual(without);
});

it("the draw of rows does not decide how a column is read", { tags: "slow" }, async () => {
	const others = lines(3000, (i) => `P${i},2.${101 + (i % 800)},${i % 2 ? "up" : "down"}`);
	const proof = (who: string) => [`${who},"2,5",up`, `${who},7,up`];
	const readings = async (path: string) => {
		const found = new Set<number>();
		for (let run = 0; run < 8; run++)
			await tallied(path).then(
				({ busiestRange }) => found.add(busiestRange),
				() => {},
			);
		return [...found];
	};
	const without = await readings(await written("one.csv", [...others, ...proof("Q1")]));
	const withOne = await readings(await written("two.csv", [...others, ...proof("Q1"), ...proof("Q2")]));
	expect(new Set([...without, ...withOne]).size, JSON.stringify({ without, withOne })).toBe(1);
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

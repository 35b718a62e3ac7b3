/** The options of a file that its dataset already has. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { latestStatement } from "#node/data/processingStatement.ts";
import { deliverFile } from "#node/training/again/delivery.ts";
import type { GivenFile } from "#node/training/member/ownFile.ts";
import { TASKS } from "#node/training/runs/tasks.ts";
import { Site } from "./site.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const SCORES = {
	name: "scores",
	label: { kind: "none" },
	features: { scale: "unit", columns: { score: { kind: "number", bounds: [0, 5000], missing: 0 } } },
	ignore: ["id"],
};

/** Registers a file whose first two scores are written `999` and `1,250`. */
async function register(name: string, stated: object = {}) {
	const rows = ["999", "1,250", "7", "12"].map((score, row) => `${name}${row};${score}`);
	const path = await site.write(`${name}.csv`, ["id;score", ...rows].join("\n"));
	await site.add(name, { path, description: SCORES, decimal: "point", ...stated });
	const run = (task: keyof typeof TASKS, input: never) => TASKS[task](input);
	const parts = { datasets: site.datasets, runs: { get() {}, update() {} }, run } as never;
	return {
		deliver: (given: Omit<GivenFile, "path">) =>
			deliverFile(parts, name, { path, mapping: {}, ...given }, [], undefined as never),
		readScores: async () => [...(await site.datasets.records(name)).features.slice(0, 2)],
	};
}

it.each<[string, Omit<GivenFile, "path">, number[]]>([
	["codes", { missingValues: ["999"] }, [Number.NaN, 1250]],
	["one-column", { formats: { score: { missingValues: ["999"] } } }, [Number.NaN, 1250]],
	["mark", { decimal: "comma" }, [999, 1.25]],
])("applies the %s option once", { tags: "slow" }, async (name, given, scores) => {
	const { deliver, readScores } = await register(name);
	expect(await deliver({})).not.toHaveProperty("delivery");
	expect(await readScores()).toEqual([999, 1250]);

	expect(await deliver(given)).toMatchObject({ delivery: { newAccount: false } });
	expect(await readScores()).toEqual(scores);
	expect(await deliver(given)).not.toHaveProperty("delivery");
});

it("streams the dataset and logs its purpose, but skips the options that it has", {
	tags: "slow",
}, async () => {
	const { deliver } = await register("others", { missingValues: ["999"] });
	const same = { decimal: "point" as const, missingValues: ["999"], statement: { purpose: "Audit" } };
	expect(await deliver(same)).not.toHaveProperty("delivery");
	expect(await latestStatement(site.store.audit, "others")).toEqual({ purpose: "Audit" });

	await deliver({ stream: true });
	expect(site.datasets.require("others").streamed).toBeDefined();
});

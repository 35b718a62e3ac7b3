/** Folders in whole nodes: added on the command line, trained on and queried. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { digitsJob, digitsSlice, Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "digits-8x8";
let fleet: Fleet;

afterAll(() => fleet?.end());

async function althing(directory: string, ...args: string[]) {
	const { code, stdout, stderr } = await runCli(["--data-dir", directory, "--json", ...args]);
	expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
	return JSON.parse(stdout);
}

it("trains on and queries a streamed folder beside two in memory", async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found();
	for (const [index, { directory }] of fleet.nodes.entries()) {
		const folder = join(directory, "digits");
		await mkdir(folder);
		for (const part of [0, 1]) await writeFile(join(folder, `${part}.csv`), digitsSlice(2 * index + part, 6));
		const added = await althing(
			directory,
			"data",
			"add",
			SET,
			folder,
			"--schema",
			SET,
			...(index === 0 ? ["--stream"] : []),
		);
		expect(added.streamed ?? false).toBe(index === 0);
	}
	const node = fleet.node(0);
	const sampled = digitsJob({ rounds: 2, epsilon: 6, phaseTimeoutMs: 30_000 });
	const privacy = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 };
	const trees = {
		...sampled,
		name: "trees",
		model: { kind: "boosted_trees" },
		training: { rounds: 2 },
		privacy,
	};
	for (const spec of [sampled, trees]) {
		const { id } = await node.call("job.submit", { spec });
		const { history } = await node.untilCompleted(id);
		expect(new Set(history.flatMap((round) => round.survivors)).size).toBe(3);
	}
	const { answer } = await althing(
		node.directory,
		"query",
		"count",
		"--data",
		SET,
		"--epsilon",
		"1",
		"--delta",
		"1e-6",
		"--federation",
	);
	// Seven standard errors: false alarms below 1e-11.
	expect(Math.abs(answer.count.value - 1797)).toBeLessThan(7 * answer.count.standardError + 1);
});

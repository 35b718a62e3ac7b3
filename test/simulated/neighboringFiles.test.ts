/** Runs `althing train FILE --federation` on two files that differ in one record, and compares all that another member sees. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { Session } from "../../node/cli/common/session.ts";
import { train } from "../../node/cli/train/train.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runOn } from "../machines.ts";
import { buildTable, ODD_CELLS, writeRecord } from "../node/training/neighbors.ts";

/** The fewest that an additive model takes. */
const ROUNDS = 50;
const EPSILON = 4;
/** These follow from noisy histograms and counts, so they differ between two runs on the same file too. */
const NOISY_KEYS = ["low", "median", "high", "bounds", "missing", "cells"];

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(2, () => ({ policy: { autoApproveJobs: false } }));
	await fleet.found({ minimumCohort: 2, sumsOfTwo: true });
});

afterAll(() => fleet?.end());

async function writeTable(node: FleetNode, name: string, text: string): Promise<string> {
	const path = join(node.directory, `${name}.csv`);
	await writeFile(path, text);
	return path;
}

async function approve(member: FleetNode, name: string, path: string) {
	const job = await member.until("the proposal", async () => {
		const { jobs } = await member.call("job.list", {}).catch(() => ({ jobs: [] }));
		return jobs.find((one) => one.name === name)?.id;
	});
	// A job leaves the inbox while the node judges it.
	const request = await member.until("the request", () =>
		member.call("inbox.show", { request: job }).catch(() => undefined),
	);
	await member.call("job.file", { job, path });
	await member.call("job.approve", { job });
	return request;
}

/** Returns what the member has seen, without the names, IDs and noisy numbers that differ between any two runs. */
async function observe(name: string, proposersTable: string, membersTable: string) {
	const [proposer, member] = [fleet.node(0), fleet.node(1)];
	const session = { out: { note() {}, alwaysNote() {}, json: true } } as unknown as Session;
	const output = { format: "onnx", output: join(proposer.directory, name), force: true } as const;
	const options = { ...output, name, label: "ill", epsilon: EPSILON, rounds: ROUNDS, federation: true };
	const path = await writeTable(proposer, name, proposersTable);
	const [trained, request] = await Promise.all([
		runOn(proposer.directory, () => train(session, proposer.client, path, options)),
		approve(member, name, await writeTable(member, name, membersTable)),
	]);
	expect(trained.auc).toBeGreaterThan(0.8);
	// The proposer's own measurement, the joint one and the training share the one epsilon.
	expect(trained.cost.parts).toHaveLength(3);
	expect(trained.cost.epsilon).toBeLessThanOrEqual(EPSILON);
	if (name.startsWith("usual")) expect(trained.budget?.spent).toBeLessThanOrEqual(EPSILON);

	const { spec, disclosure, participants } = await member.untilCompleted(trained.job);
	const { card } = await member.call("model.show", { job: trained.job });
	const seen = {
		proposal: { spec: request.spec, disclosure: request.disclosure, warnings: request.warnings },
		training: { spec, disclosure, reasons: participants.map(({ reason }) => reason) },
		plan: { model: trained.model, jobEpsilon: trained.jobEpsilon },
		schema: (await member.call("data.show", { name })).records,
	};
	const hideIds = (text: string) => text.replaceAll(name, "NAME").replace(/\b[0-9a-f]{12,}\b/g, "ID");
	return {
		...JSON.parse(
			hideIds(JSON.stringify(seen, (key, value) => (NOISY_KEYS.includes(key) ? "noisy" : value))),
		),
		// The noise decides which metrics are precise enough to show.
		card: hideIds(card)
			.replace(/^## Results\n.*?(?=^## )/ms, "")
			.replace(/^- Performance on the test set: .*$/m, "")
			.replace(/-?\d[\d,.]*(?:e[+-]?\d+)?/g, "N")
			.split("\n"),
	};
}

/** Returns what the member sees for a file, and for the same file with one more, odd record. */
async function observePair(seed: number) {
	const [proposers, members] = [buildTable({ seed }), buildTable({ seed: seed + 1 })];
	const odd = writeRecord(Object.assign({}, ...ODD_CELLS));
	const usual = await observe(`usual-${seed}`, proposers, members);
	return { usual, neighbor: await observe(`neighbor-${seed}`, proposers + odd, members) };
}

it("shows another member the same for a file with one more, odd record", { timeout: 800_000 }, async () => {
	// The noise alone can still make a column keep its codes, though rarely. A leak would show in both pairs.
	const first = await observePair(1);
	const { usual, neighbor } = isDeepStrictEqual(first.usual, first.neighbor) ? first : await observePair(3);

	expect(neighbor).toEqual(usual);
	const everything = JSON.stringify(neighbor);
	expect(everything).toContain('"values":["female","male"]');
	expect(everything).not.toMatch(/diverse|refused"|#\d{4}|#N/);
});

/** A node with `jobs.drainSeconds` that is told to stop while it trains. Every sum here needs all three members. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";

const ROUNDS = 60;
const LEFT = "rounds did not end";

let fleet: Fleet;
let job: string;

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ jobs: { drainSeconds: 600 } }));
	await fleet.found();
	await fleet.addDigits();
	const spec = digitsJob({ rounds: ROUNDS, phaseTimeoutMs: 3000 });
	job = (await fleet.node(0).call("job.submit", { spec })).id;
});

afterAll(() => fleet?.end());

async function roundBegun(node: FleetNode, least: number): Promise<void> {
	await node.untilEvent("job.stage", ({ data }) => Number(data.round) >= least);
}

/** Freezes another member before the vote: once it has helped to open the sum, the round ends without it. */
function whileRoundIsHeld<T>(node: FleetNode, act: () => Promise<T>): Promise<T> {
	return node.until("a round before its vote", () =>
		fleet.node(2).frozenWhile(async () => {
			const { now } = await node.call("job.status", { job });
			return ["keys", "shares", "input"].includes(now?.step ?? "") ? act() : undefined;
		}),
	);
}

it("takes no new job, ends the round in flight, and pays for no further one", async () => {
	const node = fleet.node(1);
	await roundBegun(node, 1);
	const { ended } = await whileRoundIsHeld(node, async () => {
		const ended = node.stop();
		await node.untilLogged(({ msg }) => msg === "draining");
		expect((await node.health("/readyz?exclude=federation")).status).toBe(503);
		expect((await node.health("/healthz")).status).toBe(200);
		await expect(node.call("job.submit", { spec: digitsJob() })).rejects.toMatchObject({
			code: "rpc.stopping",
		});
		return { ended };
	});
	const { code, stderr } = await ended;
	expect(code, stderr).toBe(0);
	expect(stderr).not.toContain(LEFT);
	// So many are certified; the sum of the next, which has this number, is decided.
	const { round } = await fleet.node(0).untilJob(job, (seen) => seen.state === "waiting" && seen.round >= 1);
	expect(await node.untilLogged(({ msg }) => msg === "job drained")).toMatchObject({
		roundsApplied: round + 1,
	});

	await node.configure({ jobs: { drainSeconds: 1 } });
	await node.start();
	const { entries } = await node.call("audit.entries", {
		from: 0,
		types: ["budget.charged", "node.started"],
	});
	const beforeStop = entries[entries.findLastIndex(({ type }) => type === "node.started") - 1];
	expect(beforeStop).toMatchObject({ type: "budget.charged", facts: { round } });
});

it("trains on when it is back, and leaves a round that does not end in time", async () => {
	const node = fleet.node(1);
	await roundBegun(node, (await node.call("job.show", { job })).round + 2);
	const ended = await whileRoundIsHeld(node, () => node.stop());
	expect(ended).toMatchObject({ code: 0, stderr: expect.stringContaining(LEFT) });
});

/** Nodes that die while they train, or whose disk damages what they stored, and come back. */
import { readdir, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { readClock } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";

const ROUNDS = 8;

let fleet: Fleet;

/** Four members of which one may be down: quorum 3, and sums of three are opened. */
beforeAll(async () => {
	fleet = await Fleet.start(4, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found({ minimumSurvivorFraction: 0.6 });
	await fleet.addDigits();
	for (const node of fleet.nodes)
		await node.untilFederation("a key", ({ signature }) => signature !== undefined);
});

afterAll(() => fleet?.end());

async function submitted(rounds = ROUNDS, name = "digits"): Promise<string> {
	const { id } = await fleet.node(0).call("job.submit", { spec: digitsJob({ name, rounds }) });
	return id;
}

async function reached(node: FleetNode, job: string, rounds: number): Promise<void> {
	await node.untilJob(job, ({ history }) => history.length >= rounds);
}

/** All four finish with one and the same model. */
async function expectSameModel(job: string, nodes: readonly FleetNode[] = fleet.nodes): Promise<void> {
	await Promise.all(nodes.map((node) => node.untilCompleted(job)));
	const hashes = await Promise.all(nodes.map((node) => node.modelHash(job)));
	expect(new Set(hashes).size).toBe(1);
}

async function spent(node: FleetNode): Promise<number> {
	const { budgets } = await node.call("budget.show", { dataset: "digits-8x8" });
	return budgets[0]?.epsilonSpent ?? Number.NaN;
}

async function coordinatorOf(job: string): Promise<FleetNode> {
	const { coordinator } = await fleet.node(0).untilJob(job, (detail) => detail.coordinator !== undefined);
	const node = fleet.nodes.find(({ peer }) => peer === coordinator);
	if (node === undefined) throw new Error(`no node is ${coordinator}`);
	return node;
}

describe("a node killed without warning", () => {
	it("gets the rounds it missed from the others, though the job is over there and they have started again", async () => {
		const job = await submitted();
		await reached(fleet.node(0), job, 2);
		const coordinator = await coordinatorOf(job);
		const victim = fleet.nodes.find((node) => node !== coordinator && node !== fleet.node(0)) as FleetNode;
		await victim.kill();
		const others = fleet.nodes.filter((node) => node !== victim);
		await reached(fleet.node(0), job, ROUNDS);
		const during = (await fleet.node(0).call("job.show", { job })).history.at(-1);
		expect(during?.survivors).not.toContain(victim.peer);
		expect(during?.survivors).toHaveLength(3);
		await Promise.all(others.map((node) => node.untilCompleted(job)));
		await Promise.all(others.map((node) => node.kill()));
		await Promise.all(others.map((node) => node.start()));
		await victim.start();
		// Nobody else is asked about the job before: it is taken up there for this participant alone.
		await victim.untilCompleted(job);
		await expectSameModel(job);
		const finished = await Promise.all(others.map((node) => node.call("job.show", { job })));
		expect(finished.map(({ history }) => history.length)).toEqual([ROUNDS, ROUNDS, ROUNDS]);
	});

	it("goes on from the last agreed round when all were killed", async () => {
		const job = await submitted();
		await reached(fleet.node(0), job, 4);
		const before = await Promise.all(fleet.nodes.map(spent));
		const agreed = await Promise.all(fleet.nodes.map((node) => node.call("job.show", { job })));
		await Promise.all(fleet.nodes.map((node) => node.kill()));
		await Promise.all(fleet.nodes.map((node) => node.start()));
		const after = await Promise.all(fleet.nodes.map(spent));
		// Up to last bits: each figure is rounded up, and by how much depends on the order of additions.
		for (const [index, figure] of after.entries())
			expect(figure).toBeGreaterThanOrEqual((before[index] ?? Number.NaN) * (1 - 1e-12));
		await expectSameModel(job);
		const { history } = await fleet.node(0).call("job.show", { job });
		// A round that only others had certified when they died is not among them.
		const rounds = history.map(({ round }) => round);
		expect(rounds).toEqual([...new Set(rounds)].sort((a, b) => a - b));
		expect(rounds.at(-1)).toBe(ROUNDS - 1);
		// Rounds agreed before the crash were not run again.
		expect(history.slice(0, 4)).toEqual(agreed[0]?.history.slice(0, 4));
		// The audit log has each of them and the final evaluation once, and no member has doubted another's messages.
		const { entries } = await fleet.node(0).call("audit.entries", { job, types: ["release"] });
		expect(entries.map(({ facts }) => facts.round)).toEqual([...rounds, ROUNDS]);
		for (const node of fleet.nodes)
			expect((await node.call("audit.entries", { types: ["messages.disputed"] })).entries).toEqual([]);
	});

	it("stops cleanly on SIGTERM in the middle of a round, and resumes", async () => {
		const job = await submitted();
		const node = fleet.node(1);
		await node.untilEvent("job.stage", (event) => event.job === job && Number(event.data.round) >= 2);
		const beganMs = readClock();
		const { code, stderr } = await node.stop();
		expect(code, stderr).toBe(0);
		expect(readClock() - beganMs).toBeLessThan(10_000);
		await reached(fleet.node(0), job, 5);
		await node.start();
		await expectSameModel(job);
	});
});

describe("the audit log of all this", () => {
	const entriesOf = async (node: FleetNode, ...types: string[]) =>
		(await node.call("audit.entries", { from: 0, limit: 1000, types })).entries;

	it("tells of a node that was killed, with every charge before its release", async () => {
		const node = fleet.node(2);
		expect((await entriesOf(node, "node.started")).map(({ facts }) => facts.afterCrash)).toContain(true);
		expect((await entriesOf(node, "charter.changed")).at(-1)?.facts.members).toHaveLength(4);
		expect((await entriesOf(node, "key.changed"))[0]?.facts.change).toBe("made");
		const charges = await entriesOf(node, "budget.charged");
		const releases = await entriesOf(node, "release");
		expect(releases.flatMap(({ facts }) => facts.chargeIds)).not.toEqual([]);
		for (const { index, facts } of releases) {
			const paid = charges.filter((charge) => charge.index < index).map(({ facts }) => facts.chargeId);
			expect(paid).toEqual(expect.arrayContaining(facts.chargeIds as string[]));
		}
		const [added] = await entriesOf(node, "data.added");
		expect(Number(added?.facts.recordsAtMost) % 10).toBe(0);
	});

	it("names the sender's own entry for what was received", async () => {
		const [sender, receiver] = [fleet.node(0), fleet.node(1)];
		// It was stopped above, and compared what was left then.
		expect(await entriesOf(receiver, "messages.disputed")).toEqual([]);
		const received = (await entriesOf(receiver, "messages.received")).findLast(
			({ facts }) => facts.peer === sender.peer,
		);
		expect(await sender.call("audit.show", { index: Number(received?.facts.senderIndex) })).toMatchObject({
			entry: { type: "messages.sent", job: received?.job, facts: { digest: received?.facts.digest } },
			leafHash: received?.facts.senderLeafHash,
		});
	});

	it("is read on the command line", async () => {
		const audit = (...args: string[]) => runCli(["--data-dir", fleet.node(0).directory, "audit", ...args]);
		const { stdout } = await audit("tail", "-n", "1", "--type", "job");
		expect(stdout).toMatch(/^ +\d+ {2}\S+Z {2}job\.ended +job=\w+ dataset=digits-8x8 state=completed\n$/);
		expect((await audit("show", "0")).stdout).toMatch(/earlierRecords: +0\n/);
		expect((await audit("show", "999999")).code).toBe(5);
		expect((await audit("tail", "--type", "jobs")).code).toBe(2);
	});
});

/** Everything in the store that the journal or other members can make good again. */
async function damageStore(node: FleetNode): Promise<void> {
	const store = join(node.directory, "store");
	const entries = await readdir(join(store, "blobs"), { recursive: true, withFileTypes: true });
	const blobs = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
	expect(blobs.length).toBeGreaterThan(1);
	for (const [index, path] of blobs.entries())
		await (index % 2 === 0 ? truncate(path, 100) : writeFile(path, new Uint8Array(5000)));
	await rm(join(store, "index"), { recursive: true });
	await truncate(join(store, "version.json"), 0);
	await writeFile(join(store, "journal.summary"), new Uint8Array(10));
}

it("gets models and history back that its disk has damaged", async () => {
	const completed = await submitted(2, "completed");
	await expectSameModel(completed);
	const node = fleet.node(2);
	const survivorsOf = ({ history }: JobDetail) => history.map(({ survivors }) => survivors);
	const rounds = survivorsOf(await node.call("job.show", { job: completed }));
	const running = await submitted();
	await reached(node, running, 3);
	await node.stop();
	const before = await fleet.node(0).modelHash(completed);
	await damageStore(node);
	await node.start();
	const detail = await node.untilJob(completed, ({ history }) => history.length === 2);
	expect(detail.state).toBe("completed");
	expect(survivorsOf(detail)).toEqual(rounds);
	const again = () => node.modelHash(completed).catch(() => undefined);
	expect(await node.until("the completed job's model", again)).toBe(before);
	await expectSameModel(running);
});

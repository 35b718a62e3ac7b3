/** A federation of two loses a disk: first with a backup, then without one. */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsSlice, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "digits-8x8";
const RULES = { minimumCohort: 2, sumsOfTwo: true };
const count = (name: string) => ({
	name,
	technique: "query",
	data: { set: SET },
	query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } },
});

let fleet: Fleet;
let [founder, partner, newcomer] = [] as unknown as [FleetNode, FleetNode, FleetNode];
let first: string;

beforeAll(async () => {
	fleet = await Fleet.start(3);
	[founder, partner, newcomer] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	await fleet.found(RULES, [founder, partner]);
	await fleet.addDigits();
	first = await completed("first", [partner, founder]);
	await keyOf([founder, partner]);
});

afterAll(() => fleet?.end());

async function completed(name: string, members: FleetNode[]): Promise<string> {
	const { id } = await members[0]!.call("job.submit", { spec: count(name) });
	await Promise.all(members.map((node) => node.untilCompleted(id)));
	return id;
}

const peerOf = async (node: FleetNode) => (await node.call("node.status", {})).peer;

/** Resolves once these members, and no others, hold the federation's key. */
async function keyOf(members: FleetNode[]): Promise<void> {
	const wanted = (await Promise.all(members.map(peerOf))).sort();
	for (const node of members)
		await node.until("a key", async () => {
			const holders = (await node.call("keys.show", {})).key?.holders ?? [];
			return String(holders.map(({ peer }) => peer).sort()) === String(wanted) || undefined;
		});
}

const run = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

async function althing(node: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await run(node, ...args);
	expect(code, stderr).toBe(0);
	return stdout + stderr;
}

const abandon = (node: FleetNode, ...flags: string[]) =>
	run(node, "federation", "abandon", "--passphrase-file", node.passphraseFile, ...flags);

const spent = async (node: FleetNode) =>
	(await node.call("budget.show", { dataset: SET })).budgets.map(({ account, epsilonSpent }) => [
		account,
		epsilonSpent,
	]);

it("gives the founder its seat back after the partner's approval", async () => {
	const former = founder.peer;
	await althing(founder, "backup", join(fleet.base, "backup"));
	await founder.kill();
	await rm(founder.directory, { recursive: true });

	await althing(founder, "restore", join(fleet.base, "backup"), "--passphrase-file", founder.passphraseFile);
	await writeFile(join(founder.directory, "digits.csv"), digitsSlice(0, 3));
	await founder.start();
	const peer = await peerOf(founder);
	const [request] = (await partner.untilFederation("a request", ({ pending }) => pending.length > 0)).pending;
	// The fleet's nodes admit newcomers by policy, which must not extend to a seat.
	expect(request).toMatchObject({
		replaces: former,
		subject: peer,
		approvals: [],
		approvalsNeeded: 1,
	});
	expect(await althing(partner, "federation", "pending")).toContain(`new peer ID is ${peer}`);
	expect(await althing(partner, "inbox")).toContain("return from its backup");

	await founder.stop();
	await founder.start();
	await eventually(async () =>
		expect((await run(founder, "federation", "show")).stderr).toContain(
			`althing federation approve ${request!.requestId}`,
		),
	);
	await althing(partner, "federation", "approve", request!.requestId);

	await fleet.connected([founder, partner]);
	await keyOf([founder, partner]);
	await eventually(async () =>
		expect((await run(founder, "budget", "unfreeze", "organization")).code).toBe(0),
	);
	await completed("second", [partner, founder]);
	expect(await althing(founder, "job", "ls")).toMatch(/first.*completed/);

	// The partner's stored signatures are those of the key that was lost.
	const signed = () => founder.call("federation.charter", { version: 2 });
	await eventually(async () => expect((await signed()).signature).toBeDefined());
	expect(founder.log.filter(({ code }) => code === "threshold.bad_signature")).toEqual([]);
});

it("turns away a second node from the same backup", async () => {
	const copy = await fleet.add();
	await rm(copy.directory, { recursive: true });
	await althing(copy, "restore", join(fleet.base, "backup"), "--passphrase-file", founder.passphraseFile);
	await copy.configure({});
	await copy.start();

	await eventually(async () =>
		expect((await run(copy, "federation", "show")).stderr).toContain("restore a later backup"),
	);
	expect((await partner.call("federation.pending", {})).pending).toEqual([]);
	await copy.call("federation.create", { name: "own", rules: {} });
	await copy.stop();
});

it("abandons no federation while the node runs, or without consent", async () => {
	expect((await abandon(partner, "--yes")).stderr).toContain("Stop it");
	expect((await abandon(partner)).stderr).toContain("pass --yes");
});

it("lets the survivor found anew with its ledger and results", async () => {
	const { ticket } = await founder.call("federation.invite", { organization: partner.organization });
	await founder.kill();
	await partner.untilFederation("the loss", ({ members }) => members.some(({ connected }) => !connected));
	expect(await althing(partner, "federation", "leave")).toContain("althing federation abandon");
	const waiting = await partner.call("job.submit", { spec: count("waiting") });
	const before = { spent: await spent(partner), job: await partner.call("job.show", { job: first }) };
	await partner.stop();

	expect((await abandon(partner, "--yes")).stdout).toContain(`have now failed: ${waiting.id.slice(0, 12)}`);
	expect((await abandon(partner, "--yes")).stderr).toContain("none to abandon");
	await partner.start();
	expect(before.job.answer).toBeDefined();
	expect(await spent(partner)).toEqual(before.spent);
	expect((await partner.call("job.show", { job: first })).answer).toEqual(before.job.answer);
	await expect(partner.call("federation.join", { ticket })).rejects.toMatchObject({
		code: "federation.abandoned",
	});

	await fleet.found(RULES, [partner, newcomer]);
	await keyOf([partner, newcomer]);
	await completed("third", [newcomer, partner]);
	await partner.stop();
	await partner.start();
	const { jobs } = await partner.call("job.list", {});
	expect(jobs.map(({ name, state }) => `${name} ${state}`).sort()).toEqual([
		"first completed",
		"second completed",
		"third completed",
		"waiting failed",
	]);
	expect(await partner.call("budget.audit", {})).toMatchObject({ differences: [] });
	await althing(partner, "audit", "verify");
});

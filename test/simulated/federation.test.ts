/** Joining, leaving and expelling between whole nodes. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import {
	formatTicket,
	issueTicket,
	parseTicket,
	type Ticket,
} from "../../protocols/federation/charter/ticket.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { readClock, runOn } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";

const byHand = { policy: { autoApproveMembers: false } };
let fleet: Fleet;
let usedTicket = "";
let [founder, second, third, fourth, twin]: FleetNode[] = [];

/** One after another the tests build a federation of four and take it apart again. */
beforeAll(async () => {
	fleet = await Fleet.empty();
	founder = await fleet.add(byHand);
	second = await fleet.add(byHand);
	third = await fleet.add(byHand);
	fourth = await fleet.add(byHand);
	// A second data directory of the same organization, for tickets made out to it.
	twin = await fleet.add({ organization: second.organization });
	await Promise.all([founder, second].map((node) => node.start()));
});

afterAll(() => fleet?.end());

function present(node: FleetNode | undefined): FleetNode {
	if (node === undefined) throw new Error("not started");
	return node;
}

async function pendingJoin(node: FleetNode, subject: FleetNode): Promise<string> {
	return node.until(`the request of ${subject.organization}`, async () => {
		const { pending } = await node.call("federation.pending", {});
		return pending.find((request) => request.subject === subject.peer)?.requestId;
	});
}

async function approve(by: FleetNode, subject: FleetNode): Promise<void> {
	await by.call("federation.approve", { requestId: await pendingJoin(by, subject) });
}

/** Issues a ticket like `model` under the inviter's key, with changes that `federation invite` would not make. */
async function forged(inviter: FleetNode, model: string, changes: Partial<Ticket>): Promise<string> {
	const { identitySeed } = await runOn(inviter.directory, () =>
		openKeystore({ directory: inviter.directory, passphrase: fleet.passphrase }),
	);
	const { federation, federationId, organization, addresses, expiresAt } = parseTicket(model);
	const content = { federation, federationId, organization, addresses, expiresAt, ...changes };
	return formatTicket(issueTicket(signingKeyFromSeed(identitySeed), content, randomBytes));
}

describe("admission", () => {
	it("is not ready before it is a member, and waits until a person approves", async () => {
		const [a, b] = [present(founder), present(second)];
		const before = await b.health("/readyz");
		expect(before.status).toBe(503);
		expect(JSON.parse(before.body)).toMatchObject({ ready: false, checks: { store: true } });
		expect(JSON.parse(before.body).checks.federation).toContain("not a member");
		expect(await b.health("/healthz")).toMatchObject({ status: 200 });

		await a.call("federation.create", {
			name: "fleet",
			rules: { assumedCorruptFraction: 0, minimumSurvivorFraction: 0.6 },
		});
		expect((await a.health("/readyz")).status).toBe(200);
		usedTicket = await fleet.join(a, b);
		const requestId = await pendingJoin(a, b);
		await expect(b.call("federation.show", {})).rejects.toMatchObject({ code: "federation.none" });
		expect((await b.health("/readyz")).status).toBe(503);
		expect((await a.call("federation.show", {})).members).toHaveLength(1);

		await a.call("federation.approve", { requestId });
		await fleet.connected([a, b]);
		await b.untilEvent("federation.joined");
		expect((await b.health("/readyz")).status).toBe(200);
	});

	it("needs a quorum of approvals, and survives the candidate's restart", async () => {
		const [a, b, c] = [present(founder), present(second), present(third)];
		await c.start();
		await fleet.join(a, c);
		await approve(a, c);
		const requestId = await pendingJoin(b, c);
		await b.until("the founder's approval", async () => {
			const { pending } = await b.call("federation.pending", {});
			return pending[0]?.approvals.includes(a.peer) || undefined;
		});
		expect((await a.call("federation.show", {})).members).toHaveLength(2);
		await c.kill();
		await c.start();
		const approved = await runCli(["--data-dir", b.directory, "federation", "approve", requestId]);
		expect(approved.stdout).toContain(
			"approved by 2, rejected by 0; 2 must approve. It takes effect with the next charter",
		);
		await fleet.connected([a, b, c]);
	});

	it("refuses a used ticket, and lets its holder try again with a good one", async () => {
		const [a, other] = [present(founder), present(twin)];
		await other.start();
		const good = (await a.call("federation.invite", { organization: other.organization })).ticket;
		await expect(
			other.call("federation.join", { ticket: usedTicket, waitSeconds: 50 }),
		).rejects.toMatchObject({
			code: "federation.refused",
		});
		const refused = await other.untilEvent("federation.refused");
		expect(refused.data).toMatchObject({ by: a.peer, reason: expect.stringContaining("used") });
		await expect(other.call("federation.create", { name: "another" })).rejects.toMatchObject({
			code: "federation.already_member",
		});
		const asked = await other.call("federation.join", { ticket: good, waitSeconds: 50 });
		const requestId = await pendingJoin(a, other);
		expect(asked).toEqual({ requestId, standing: "candidate" });
		expect(await other.call("federation.join", { ticket: good })).toEqual({ requestId });
		await expect(other.call("federation.join", { ticket: usedTicket })).rejects.toMatchObject({
			code: "federation.already_member",
		});
		const { facts } = await a.call("inbox.show", { request: requestId });
		expect(facts).toContainEqual({ name: "Invited by", text: a.organization });
		await a.call("federation.reject", { requestId, reason: "no contract" });
		expect(await a.call("inbox.list", {})).toEqual({ requests: [] });
		const { entries } = await a.call("audit.entries", { types: ["charter.answered"], limit: 1 });
		expect(entries).toMatchObject([
			{ facts: { request: requestId, approves: false, reason: "no contract" } },
		]);
		await other.stop();
	});

	it("refuses an expired ticket at once and leaves the node free to join", async () => {
		const [a, b, c, d] = [present(founder), present(second), present(third), present(fourth)];
		await d.start();
		const good = (await a.call("federation.invite", { organization: d.organization })).ticket;
		const expired = await forged(a, good, { expiresAt: new Date(readClock() - 60_000).toISOString() });
		await expect(d.call("federation.join", { ticket: expired })).rejects.toMatchObject({
			code: "federation.ticket_expired",
			message: expect.stringContaining("expired at"),
		});
		// A member that is away while the others decide learns of it when it returns.
		await c.kill();
		await d.call("federation.join", { ticket: good });
		await approve(a, d);
		await approve(b, d);
		await Promise.all(
			[a, b, d].map((node) => node.untilFederation("four", (view) => view.members.length === 4)),
		);
		await c.start();
		await fleet.connected([a, b, c, d]);
	});
});

describe("departure", () => {
	it("disconnects an expelled member and stops its jobs, the others go on", async () => {
		const [a, b, c, d] = [present(founder), present(second), present(third), present(fourth)];
		const members = [a, b, c, d];
		await fleet.addDigits(members);
		const { id } = await a.call("job.submit", { spec: digitsJob({ rounds: 6 }) });
		await Promise.all(members.map((node) => node.untilJob(id, ({ history }) => history.length >= 1)));
		await a.call("federation.expel", { peer: d.peer, reason: "it broke the agreement" });
		for (const node of [b, c]) {
			const requestId = await node.until("the request to expel", async () => {
				const { pending } = await node.call("federation.pending", {});
				return pending.find(({ kind }) => kind === "expel")?.requestId;
			});
			await node.call("federation.approve", { requestId });
		}
		const left = await d.untilEvent("federation.left");
		expect(left.data).toMatchObject({ expelledFor: "it broke the agreement" });
		await d.until("no connection to members", async () => {
			const { peers } = await d.call("peer.list", {});
			return peers.every(({ connected }) => !connected) || undefined;
		});
		const listed = await d.call("job.list", {});
		expect(listed.jobs.map((job) => job.id)).toContain(id);
		for (const refused of [
			d.call("job.resume", { job: id }),
			d.call("job.submit", { spec: digitsJob() }),
		].map((call) => call.catch(({ code }) => code)))
			expect(await refused).toBe("federation.not_member");
		expect((await d.call("federation.show", {})).standing).toBe("former");
		expect((await d.health("/readyz")).status).toBe(503);
		const rest = [a, b, c];
		await fleet.connected(rest);
		await Promise.all(rest.map((node) => node.untilCompleted(id)));
		await d.kill();
		await d.start();
		expect((await d.call("federation.show", {})).standing).toBe("former");
		expect(["failed", "completed"]).toContain((await d.call("job.show", { job: id })).state);
		await expect(d.call("federation.invite", { organization: "x" })).rejects.toMatchObject({
			code: "federation.not_member",
		});
		await d.stop();
	});

	it("lets a member leave", async () => {
		const [a, b, c] = [present(founder), present(second), present(third)];
		await c.call("federation.leave", {});
		await c.untilEvent("federation.left", ({ data }) => data.expelledFor === undefined);
		await fleet.connected([a, b]);
		expect((await c.call("federation.show", {})).standing).toBe("former");
	});
});

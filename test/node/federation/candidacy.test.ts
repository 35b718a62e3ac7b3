/** A candidate waits for approval only while a member holds its request, and can otherwise use another ticket. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Candidacy } from "#node/federation/candidacy.ts";
import { candidacyChecks } from "#node/monitoring/linkChecks.ts";
import { freePort } from "#node/network/freePort.ts";
import type { LinkFailure, PeerState } from "#node/network/port.ts";
import { peerOf, until } from "../network/fixtures.ts";
import { type OpenFederation, openFederation } from "./fixtures.ts";

const HOUR_MS = 3_600_000;
const refused: LinkFailure = {
	step: "tcp",
	obstacle: { code: "port_refused" },
	address: "",
	reason: "it was refused",
	advice: "Ask.",
};

/** Starts a founder that approves nobody by itself. */
async function found() {
	const network = { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: [] };
	const a = await openFederation("a", { network, autoApproveMembers: false });
	await a.commands.create({ name: "demo", rules: {} });
	const invite = async (organization = "b", expiresInHours = 1) =>
		(await a.commands.invite({ organization, expiresInHours })).ticket;
	return { a, invite };
}

const join = (node: OpenFederation, ticket: string, waitSeconds = 20) =>
	node.commands.join({ ticket, declaration: {}, waitSeconds });

function passHours(hours: number): void {
	vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + hours * HOUR_MS, shouldAdvanceTime: true });
	onTestFinished(() => void vi.useRealTimers());
}

describe("a request to join", { tags: ["slow"] }, () => {
	it("waits for approval only once a member has it, and is then kept until the ticket expires", async () => {
		let peer = { connected: false, failure: refused } as PeerState;
		const candidacy = new Candidacy(await (await found()).invite(), () => [peer]);
		await expect(candidacy.requireDelivery(1)).rejects.toMatchObject({
			code: "federation.unreachable",
			message: expect.not.stringContaining("approval"),
			facts: { failure: refused },
		});
		expect(candidacy.isReplaceable).toBe(true);
		peer = { connected: true } as PeerState;
		expect([candidacy.isReplaceable, candidacy.report().state]).toEqual([false, "undelivered"]);
		candidacy.noteDelivery();
		await candidacy.requireDelivery(60_000);
		peer = { connected: false, failure: refused } as PeerState;
		expect(candidacy.report().detail).toMatch(/approval, but has lost .* TCP step/);
		expect(candidacy.isReplaceable).toBe(false);
		passHours(2);
		expect(candidacy.report()).toMatchObject({ state: "expired", failure: refused });
		expect(candidacy.isReplaceable).toBe(true);
	});

	it("can be replaced once the members have dropped it", async () => {
		const [{ invite }, b] = [await found(), await openFederation("b")];
		await join(b, await invite());
		passHours(2);
		await until(() => b.candidacy?.report().state === "refused", "the refusal");
		await expect(b.commands.show()).rejects.toThrow(/dropped .* new ticket/);
		// A new invitation makes the inviter answer again.
		expect(await join(b, await invite("b", 9))).toMatchObject({ standing: "candidate" });
	});

	it("is not waiting for approval after a refusal and a restart", async () => {
		const [{ a, invite }, journal] = [await found(), new Map<string, Uint8Array[]>()];
		const b = await openFederation("b", {}, journal);
		const [ticket, next] = [await invite(), await invite()];
		await join(b, ticket);
		await a.commands.approve(await join(await openFederation("c", { organization: "b" }), ticket));
		await until(() => b.candidacy?.isRefused === true, "the refusal");
		await Promise.all([a.stop(), b.stop()]);
		const again = await openFederation("b", {}, journal);
		expect(again.candidacy?.report().state).toBe("undelivered");
		await join(again, next, 0);
	});

	it("does not keep `doctor` from naming a relay that is down", async () => {
		const address = `/ip4/127.0.0.1/tcp/${await freePort()}`;
		const network = { listen: [], bootstrap: [], relay: { use: [`${address}/p2p/${peerOf("r")}`] } };
		const [{ invite }, b] = [await found(), await openFederation("b", { network })];
		await join(b, await invite());
		const checks = () => candidacyChecks(b.candidacy as Candidacy, b.network?.status());
		await until(() => checks().length > 1, "the relay's failure");
		expect(checks()).toMatchObject([
			{ name: "federation", state: "warning" },
			{ name: "relay", detail: expect.stringContaining(`TCP step failed at ${address}`) },
		]);
	});

	it("survives an unusable ticket, and two simultaneous ones leave one request", async () => {
		const [{ a, invite }, b] = [await found(), await openFederation("b")];
		const [first, second, third] = [await invite(), await invite(), await invite()];
		const foreign = await invite("c");
		await a.stop();
		await join(b, first, 0);
		await expect(join(b, foreign, 0)).rejects.toMatchObject({ code: "federation.bad_ticket" });
		expect(b.candidacy?.ticket).toBe(first);
		const outcomes = await Promise.allSettled([join(b, second, 0), join(b, third, 0)]);
		expect(outcomes).toMatchObject([
			{ status: "fulfilled" },
			{ reason: { code: "federation.already_member" } },
		]);
		expect(b.candidacy?.ticket).toBe(second);
	});
});

/** A newcomer's charter counts as confirmed only with the hash of a version that lists it. */
import { describe, expect, it } from "vitest";
import { requireSameCharter } from "#node/federation/confirmation.ts";
import { signChangeRequest } from "#protocols/federation/charter/changeRequest.ts";
import { CharterChain, charterHashText, parseTicket } from "#protocols/federation/index.ts";
import { decided } from "../../protocols/federation/links.ts";
import { declarationOf, keyFor, type Node, Simulation } from "../../protocols/federation/simulation.ts";
import { until } from "../network/fixtures.ts";
import { type OpenFederation, openFederation } from "./fixtures.ts";

const MISMATCH = { code: "federation.charter_mismatch" };

it("exposes a chain in which the founder poses as the other members", () => {
	const net = new Simulation("forged");
	const [founder, other] = net.found(["A", "B"]) as [Node, Node];
	const real = other.machine.chain as CharterChain;
	const founded = CharterChain.verify(real.links.slice(0, 1));
	const at = real.head.createdAt;
	const joins = ["B", "C"].map((name) => {
		const ticket = parseTicket(net.invite(founder, name));
		const change = { kind: "join", ticket, declaration: declarationOf(name) } as const;
		return signChangeRequest(keyFor(`another ${name}`), real.federationId, at, change);
	});
	const forged = founded.extend(decided(founded, founded.next(joins, at), [founder.key]));
	const confirm = (hash: string) => () => requireSameCharter(forged, keyFor("another C").peer, hash);

	expect(confirm(charterHashText(real.head))).toThrow(
		"either you or the member who gave you the hash has a forged charter",
	);
	expect(confirm(real.federationId)).toThrow("proves nothing");
});

describe("a node that joins", { tags: "slow" }, () => {
	const listening = () => ({ network: { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: [] } });

	async function admit(inviter: OpenFederation, name: string, journal?: Map<string, Uint8Array[]>) {
		const node = await openFederation(name, listening(), journal);
		const { ticket } = await inviter.commands.invite({ organization: name, expiresInHours: 1 });
		await node.commands.join({ ticket, declaration: {} });
		await until(() => node.isMember, "the admission");
		return node;
	}

	it("is unconfirmed until it gets the right hash, unless it joins only its inviter", async () => {
		const a = await openFederation("a", listening());
		const { id } = await a.commands.create({ name: "demo", rules: {} });
		const b = await admit(a, "b");
		const journal = new Map<string, Uint8Array[]>();
		let c = await admit(a, "c", journal);
		const restart = async (records = journal) => {
			await c.stop();
			c = await openFederation("c", {}, records);
		};
		expect([a.unconfirmed, b.unconfirmed]).toEqual([undefined, undefined]);

		for (const charterHash of [id, "ab".repeat(32)])
			await expect(c.commands.confirm({ charterHash })).rejects.toMatchObject(MISMATCH);
		await restart();
		expect((await c.commands.show()).unconfirmed).toContain("althing federation confirm");

		// As an earlier release stored it.
		await restart(new Map([...journal].filter(([kind]) => kind !== "charter-confirmed")));
		expect(c.unconfirmed).toBeUndefined();

		await restart();
		await until(() => b.chain?.head.version === 3, "the version");
		const charterHash = (await b.commands.show()).charterHash.toUpperCase();
		await expect(c.commands.confirm({ charterHash, shownVersion: 2 })).rejects.toMatchObject({
			code: "federation.charter_changed",
		});
		expect(c.unconfirmed).toBeDefined();
		await c.commands.confirm({ charterHash, shownVersion: 3 });
		expect(c.unconfirmed).toBeUndefined();
		await restart();
		expect(c.unconfirmed).toBeUndefined();
	});
});

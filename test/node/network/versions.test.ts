/** Negotiation between builds, and the treatment of what a newer one sends. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { MessageReader } from "#node/federation/messageReader.ts";
import { outdatedMembers, requireEnoughUpgraded } from "#node/jobs/admission/upgrades.ts";
import { organizationOf } from "#node/jobs/runs/jobEvents.ts";
import type { SpokenVersion } from "#node/network/libp2p/links/hello.ts";
import { PeerVersions } from "#node/network/libp2p/links/peerVersions.ts";
import { CharterChain, rulesSchema } from "#protocols/federation/index.ts";
import { decodeOffers } from "#protocols/offers/offerList.ts";
import { commonVersion, SPOKEN } from "#protocols/version.ts";
import { UnreadMessage } from "#protocols/wire.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { decided } from "../../protocols/federation/links.ts";
import { declarationOf, keyFor } from "../../protocols/federation/simulation.ts";
import { charterOf } from "../jobs/oneNode.ts";

const SAME = { ...SPOKEN, softwareVersion: "althing 1.0.0", build: "aa" };
const OLDER = { protocolVersion: SPOKEN.protocolVersion, softwareVersion: "althing 0.9.0" };
const NEWER = { ...SAME, build: "bb", capabilities: [...SPOKEN.capabilities!, "teleport"] };

function hearing(hellos: Record<string, SpokenVersion>) {
	const logged: string[] = [];
	const write = (_: object, message: string) => logged.push(message);
	const log = { warn: write, error: write } as never;
	const versions = new PeerVersions({ ours: SAME, log, nameOf: (peer) => peer, nowMs: () => 0 });
	for (const [peer, hello] of Object.entries(hellos)) versions.heard(peer, hello);
	return { versions, logged, log };
}

// Spec: VER-1
it("two ranges agree on the newest version in both", async () => {
	const range = fc
		.tuple(fc.nat(6), fc.nat(3))
		.map(([oldest, more]) => ({ protocolVersion: oldest, newestProtocolVersion: oldest + more }));
	await fc.assert(
		fc.property(range, range, (one, other) => {
			const shared = [...Array(10).keys()].filter((version) =>
				[one, other].every(
					(side) => side.protocolVersion <= version && version <= side.newestProtocolVersion,
				),
			);
			expect([commonVersion(one, other), commonVersion(other, one)]).toEqual([shared.at(-1), shared.at(-1)]);
		}),
	);
});

// Spec: VER-3
it("only a newer peer is excused, within an allowance that a new hello does not refill", () => {
	const later = { ...SAME, newestProtocolVersion: SPOKEN.newestProtocolVersion! + 1 };
	const { versions, logged } = hearing({ same: SAME, older: OLDER, newer: NEWER, later });
	expect(["same", "older", "unheard", "later"].map((peer) => versions.excuses(peer))).toEqual([
		false,
		false,
		false,
		true,
	]);
	expect(Array.from({ length: 501 }, () => versions.excuses("newer")).indexOf(false)).toBe(500);
	expect(logged).toHaveLength(2);
	expect(versions.of("newer")).toMatchObject({ lacks: [], lackedHere: ["teleport"], sentUnread: true });
	versions.heard("newer", { ...NEWER, build: "cc" });
	expect(versions.excuses("newer")).toBe(false);
});

it("a withheld capability makes neither side outdated, and excuses no peer", () => {
	const log = { warn: () => undefined } as never;
	const off = new PeerVersions({
		ours: SAME,
		withheld: ["fast-rounds"],
		log,
		nameOf: String,
		nowMs: () => 0,
	});
	off.heard("on", SAME);
	const { versions: on } = hearing({ off: off.announced });

	expect(on.of("off").capabilities).toEqual(SAME.capabilities!.filter((name) => name !== "fast-rounds"));
	for (const release of [on.of("off"), off.of("on")])
		expect(release).toMatchObject({ lacks: [], lackedHere: [] });
	expect([on.excuses("off"), off.excuses("on")]).toEqual([false, false]);
});

it("a published schema with an unknown key is unread, and a broken list is not", () => {
	expect(() => decodeOffers(encodeCanonical([{ name: "a", schema: { novel: 1 } }]))).toThrow(UnreadMessage);
	expect(() => decodeOffers(Uint8Array.of(0xff))).toThrow(
		expect.not.objectContaining({ constructor: UnreadMessage }),
	);
});

describe("membership messages", () => {
	const [founder, outsider] = [keyFor("a"), keyFor("b")];
	const createdAt = "2030-01-01T00:00:00.000Z";
	const chain = CharterChain.found(founder, {
		federation: "demo",
		rules: rulesSchema.parse({}),
		declaration: declarationOf("a"),
		createdAt,
	});
	const next = { ...chain.head, version: 2, rules: { ...chain.head.rules, novel: true } };
	const encoded = (...links: object[]) => encodeCanonical({ kind: "chain", links } as never);

	function read(hello: SpokenVersion, body: Uint8Array) {
		const { versions, log } = hearing({ peer: hello });
		const faults: string[] = [];
		const reader = new MessageReader(log);
		const message = reader.read("peer", body, {
			chain,
			network: { versions, reportFault: (_, code) => faults.push(code) },
		});
		return { message, faults, notice: reader.upgradeNotice };
	}

	// Spec: VER-3
	it("of an unknown kind are a fault unless the sender is newer, and garbage always is", () => {
		const novel = encodeCanonical({ kind: "novel" });
		expect(read(NEWER, novel)).toEqual({ faults: [] });
		expect(read(SAME, novel)).toEqual({ faults: ["federation.malformed"] });
		expect(read(NEWER, Uint8Array.of(0xff))).toEqual({ faults: ["federation.malformed"] });
	});

	it("with a certified version that cannot be read say that this node must upgrade", () => {
		expect(read(SAME, encoded(chain.links[0]!, decided(chain, next, [founder])))).toEqual({
			message: { kind: "chain", links: chain.links },
			faults: [],
			notice: expect.stringMatching(/must upgrade.*charter version 2/),
		});
	});

	it("cannot claim such a version without a quorum's signatures on it", () => {
		const forged = [
			decided(chain, next, [outsider]),
			{ ...decided(chain, next, [founder]), charter: { ...next, more: 1 } },
		];
		for (const link of forged) {
			expect(read(NEWER, encoded(link))).toEqual({ faults: [] });
			expect(read(SAME, encoded(link))).toEqual({ faults: ["federation.malformed"] });
		}
	});
});

describe("jobs", () => {
	const keys = ["a", "b", "c", "d"].map(keyFor);
	const others = keys.slice(1).map(({ peer }) => peer);
	const charter = charterOf(keys);
	const among = (...hellos: SpokenVersion[]) => ({
		versions: hearing(Object.fromEntries(hellos.map((hello, index) => [others[index], hello]))).versions,
	});
	const job = resolveSpecification(
		checkAnyJob({
			data: { set: "digits-8x8" },
			model: { kind: "softmax_regression" },
			privacy: { epsilon: 1 },
		}),
	);
	const ANCIENT = { protocolVersion: 2, softwareVersion: "althing 0.9.0" };

	it("a job starts without an outdated member only if enough remain", () => {
		expect(requireEnoughUpgraded(job, charter, among(ANCIENT, SAME))).toEqual([
			`${organizationOf(charter, others[0]!)} must upgrade to althing 1.0.0 to take part: it runs althing 0.9.0. The job can start without that member.`,
		]);
		expect(() => requireEnoughUpgraded(job, charter, among(ANCIENT, ANCIENT, SAME))).toThrow(
			"needs 3 members, and only 2 can",
		);
	});

	it("a job names this node as the one to upgrade if a member is newer", () => {
		const future = { protocolVersion: 99, softwareVersion: "althing 9.0.0" };
		expect(outdatedMembers(job, charter, among(future))).toMatchObject([
			{ message: expect.stringContaining("until this node upgrades to althing 9.0.0") },
		]);
	});

	it("a job is refused if too few holders of the federation's key could draw its beacon", () => {
		const withThreshold = (threshold: number) => () =>
			requireEnoughUpgraded(
				job,
				charterOf(keys, { assumedCorruptFraction: 0, thresholdKey: { threshold } }),
				among(ANCIENT),
			);
		expect(withThreshold(3)).not.toThrow();
		expect(withThreshold(4)).toThrow("needs 4 members, and only 3 can");
	});
});

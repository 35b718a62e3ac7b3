/** What nodes sign, open and draw with a key that a dealer made, in one process. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import {
	peerIdFromPublicKey,
	type SigningKey,
	signingKeyFromSeed,
	verifySignature,
} from "#crypto/primitives/identity.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import type { CallContext } from "#node/api/call.ts";
import type { SealedHeadingParameters } from "#node/api/federation/decryption.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { readHeading, type SealedDescription, sealFiles } from "#node/threshold/encryptedFile.ts";
import { type BeaconOccasion, beaconName } from "#node/threshold/requests/jobBeacons.ts";
import { KeyUses } from "#node/threshold/requests/keyUses.ts";
import type { ReleasedModel } from "#node/threshold/requests/released/statements.ts";
import { realClock, SimulatedWorld } from "#testnet/simulate/network.ts";
import { dealKey } from "../../crypto/threshold/dealtKey.ts";
import { charterOf } from "../jobs/oneNode.ts";

const FEDERATION = "ab".repeat(32);
const JOB = "cd".repeat(16);
const keys = [1, 2, 3].map((i) => signingKeyFromSeed(new Uint8Array(32).fill(i)));
const charter = charterOf(keys);
const members = charter.members.map(({ peer }) => peer);
const dealt = dealKey({ holders: members, threshold: 2 });
const signer = peerIdFromPublicKey(publicKey(dealt.keyset, "signing"));
const log = { child: () => log, info() {}, warn() {}, debug() {}, error() {} } as never;
const operator = { caller: { tokenId: "1", tokenName: "officer", role: "admin" } } as CallContext;
const world = new SimulatedWorld({ clock: realClock, seed: 1 });
const fatal: unknown[] = [];

interface Node {
	readonly self: SigningKey;
	readonly store: Store;
	uses: KeyUses;
	/** What it knows of the job's model. */
	model: ReleasedModel | undefined;
	readonly due: Set<number>;
}
const nodes: Node[] = [];
let directory: string;

/** Starts the uses of a node, for the first time or anew. */
async function open(node: Omit<Node, "uses">): Promise<KeyUses> {
	const { self, store } = node;
	const uses = new KeyUses({
		self,
		key: () => ({ keyset: dealt.keyset, share: dealt.shares[members.indexOf(self.peer)] }),
		autoApproveOpenings: false,
		isDue: ({ round }) => round !== undefined && node.due.has(round),
		released: async () => node.model,
		releasedJobs: async () => [],
		store,
		log,
		nowMs: () => performance.now(),
		publish: () => {},
		onError: (error) => fatal.push(error),
	});
	const chain = { federationId: FEDERATION, head: charter, links: [{ charter }], at: () => charter };
	const network = world.join(self.peer, { classify: () => "member" });
	await uses.open(network as never, { chain, organizations: () => new Map([[self.peer, "Own"]]) } as never);
	return uses;
}

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-keys-"));
	for (const [i, self] of keys.entries()) {
		const store = await openStore({ directory: join(directory, `${i}`), key: new Uint8Array(32) });
		const node = { self, store, model: undefined, due: new Set<number>() };
		nodes.push(Object.assign(node, { uses: await open(node) }));
	}
});

afterAll(async () => {
	await Promise.all(nodes.map(({ uses }) => uses.stop()));
	for (const { store } of nodes) await store.close();
	await rm(directory, { recursive: true });
	expect(fatal).toEqual([]);
});

async function sealed(name: string): Promise<SealedHeadingParameters> {
	const description: SealedDescription = {
		format: "althing/sealed-files/1",
		federationId: FEDERATION,
		key: toHex(publicKey(dealt.keyset, "sealing")),
		files: [{ name, sizeBytes: 1 }],
		sealedAt: "2026-01-02T03:04:05.000Z",
	};
	const content = (async function* () {
		yield Uint8Array.of(7);
	})();
	const { value } = await sealFiles(description, fromHex(description.key), content).next();
	const { described, capsule } = readHeading(value as Uint8Array);
	const { element, second, proof } = capsule;
	return {
		description: toHex(described),
		capsule: { element: toHex(element), second: toHex(second), proof: toHex(proof) },
		again: false,
	};
}

describe("the federation's signature", () => {
	it("is one, and the same at everybody, under the charter and a released model", {
		tags: "slow",
	}, async () => {
		const model = {
			jobId: JOB,
			name: "heart",
			rounds: 3,
			parameters: "ee".repeat(32),
			files: { "model.onnx": "00".repeat(32) },
		};
		for (const node of nodes) node.model = model;
		for (const { uses } of nodes) uses.modelReleased(JOB);
		for (const subject of [
			{ kind: "charter", version: 5 },
			{ kind: "model", jobId: JOB },
		] as const) {
			const signed = await vi.waitFor(
				async () => {
					const all = await Promise.all(nodes.map(({ uses }) => uses.signatureOf(subject)));
					expect(all.every((one) => one !== undefined && one.signature === all[0]?.signature)).toBe(true);
					return all[0]!;
				},
				{ timeout: 20_000 },
			);
			const statement = new TextEncoder().encode(signed.statement);
			expect(verifySignature(signer, statement, fromHex(signed.signature))).toBe(true);
		}
		const [first] = nodes;
		const uses = await first!.uses.log();
		expect(uses.every(({ kind, by }) => kind === "signature" && by === "policy")).toBe(true);
	});
});

describe("opening a sealed file", () => {
	it("takes another organization's agreement, which holds over its restart", async () => {
		const [asker, other, third] = nodes as [Node, Node, Node];
		const heading = await sealed("model.onnx");
		expect(asker.uses.request(heading, operator)).toMatchObject({ state: "waiting", needed: 2 });
		const request = await vi.waitFor(() => {
			const [waiting] = other.uses.list().waiting;
			expect(waiting).toBeDefined();
			return waiting!;
		});
		expect(request).toMatchObject({ asker: asker.self.peer, files: [{ name: "model.onnx" }] });
		// A person's token may have any name, even the one that the list of uses gives to the policy.
		const caller = { ...operator.caller, tokenName: "policy" };
		await other.uses.approve({ request: request.id.slice(0, 8) }, { ...operator, caller });
		expect(await other.store.audit.latest(1, { types: ["key.used"] })).toMatchObject([{ actor: "policy" }]);
		const opened = () => {
			const view = asker.uses.request(heading, operator);
			expect(view.key).toBeDefined();
			return view.key;
		};
		const key = await vi.waitFor(opened);
		await vi.waitFor(() => expect(third.uses.list().waiting).toEqual([]));
		// Asked again after both have forgotten everything but what they wrote down.
		for (const node of [asker, other]) {
			await node.uses.stop();
			world.leave(node.self.peer);
			node.uses = await open(node);
		}
		asker.uses.request(heading, operator);
		expect(await vi.waitFor(opened, { timeout: 10_000 })).toBe(key);
		const openings = (await other.uses.log()).filter(({ kind }) => kind === "opening");
		expect(openings).toMatchObject([{ asker: asker.self.peer, subject: "model.onnx", by: "policy" }]);
		expect((await asker.uses.log()).filter(({ kind }) => kind === "opening")).toMatchObject([
			{ by: "officer" },
		]);
	});

	it("is refused for another federation, another key, and what was changed", async () => {
		const [{ uses }] = nodes as [Node];
		const heading = await sealed("model.onnx");
		const key = toHex(publicKey(dealt.keyset, "sealing"));
		for (const [from, to, code] of [
			[FEDERATION, "ba".repeat(32), "seal.other_federation"],
			[key, "11".repeat(32), "seal.other_key"],
		] as const) {
			const text = Buffer.from(heading.description, "hex").toString("latin1").replace(from, to);
			const description = toHex(Buffer.from(text, "latin1"));
			expect(() => uses.request({ ...heading, description }, operator)).toThrow(
				expect.toSatisfy((error) => hasCode(error, code)),
			);
		}
		expect(() => uses.withdraw({ request: "ffff" })).toThrow(
			expect.toSatisfy((error) => hasCode(error, "opening.not_found")),
		);
	});
});

describe("the beacon of a round", () => {
	it("is given by nobody before the round is decided there, and then at once", async () => {
		const [first, second] = nodes as [Node, Node];
		const key = publicKey(dealt.keyset, "beacon");
		const occasion: BeaconOccasion = { jobId: JOB, round: 4 };
		const { signal } = new AbortController();
		first.due.add(4);
		const judged = vi.spyOn(second.due, "has");
		let isDrawn = false;
		const drawn = first.uses.beacons!.draw(occasion, key, signal).finally(() => {
			isDrawn = true;
		});
		await vi.waitFor(() => expect(judged).toHaveReturnedWith(false));
		expect(isDrawn).toBe(false);
		second.due.add(4);
		expect(await second.uses.beacons!.draw(occasion, key, signal)).toEqual(await drawn);
		expect(beaconName(FEDERATION, occasion)).not.toEqual(beaconName(FEDERATION, { jobId: JOB }));
		await expect(first.uses.beacons!.draw(occasion, new Uint8Array(32), signal)).rejects.toSatisfy((error) =>
			hasCode(error, "keys.other_key"),
		);
	});
});

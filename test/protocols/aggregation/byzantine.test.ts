import { describe, expect, test, vi } from "vitest";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import {
	advertLeaf,
	bundleLeaf,
	cohortTree,
	metaLeaf,
	rosterRootOf,
	shareSetHashOf,
} from "#protocols/aggregation/cohort/cohort.ts";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import { decodeMessage, encodeMessage, runAggregationTask, valueHash } from "#protocols/aggregation/index.ts";
import { proposalHash } from "#protocols/aggregation/proposal.ts";
import { decodeSecrets, encodeSecrets } from "#protocols/aggregation/unmasking/secrets.ts";
import type {
	Bundle,
	Complaint,
	InputMeta,
	MessageOf,
	Projection,
	ProposalHeader,
} from "#protocols/aggregation/wire/messages.ts";
import { canonical, signStatement, statementHash } from "#protocols/aggregation/wire/statements.ts";
import { signStatement as signVote } from "#protocols/decision/statements.ts";
import { encodeMembers } from "#protocols/memberSet.ts";
import {
	type CohortMessage,
	CohortSimulation,
	keysForTests,
	type MemberConfig,
	SLOT,
} from "./cohortSimulation.ts";
import { blamed, corrupt, type Instead, resign } from "./corruption.ts";

/** Dealers that seal zeros for their second holder, or share another self seed than they commit to. */
const liars = vi.hoisted(() => new Map<unknown, "seals zeros" | "shares another seed">());
vi.mock("#crypto/sharing/verifiableSharing.ts", async (original) => {
	const real = await original<typeof import("#crypto/sharing/verifiableSharing.ts")>();
	return {
		...real,
		dealShares: (request: Parameters<typeof real.dealShares>[0]) => {
			const lie = liars.get(request.random);
			const zeros = lie === "seals zeros" ? real.SEALED_SHARE_BYTES : 0;
			const seal: typeof request.seal = (plain) => request.seal(plain).fill(0, zeros, 2 * zeros);
			const secret = request.secret.slice();
			if (lie === "shares another seed") secret[0]! ^= 1;
			return real.dealShares({ ...request, seal, secret });
		},
	};
});
/** Known by their randomness. */
function dealer(index: number, lie: "seals zeros" | "shares another seed") {
	return (config: MemberConfig, i: number): MemberConfig => {
		if (i !== index) return config;
		const random = (length: number) => config.random(length);
		liars.set(random, lie);
		return { ...config, random };
	};
}

/** All of them released the exact sum of these survivors. @returns the iteration that it came of */
function expectReleased(
	cohort: CohortSimulation,
	indices: readonly number[],
	survivors: readonly number[],
): number {
	const released = cohort.check(indices);
	expect(released.survivors).toEqual(survivors.map((i) => cohort.peer(i)));
	return released.iteration;
}

/** What a member stored of iteration 0. */
function heldSecrets(cohort: CohortSimulation, peer: string) {
	const held = decodeCanonical(cohort.held.get(`${peer} 0`)!, 2 ** 20);
	return (held as { secrets: { selfSeed: Uint8Array; records: Uint8Array } }).secrets;
}

const ALL = [0, 1, 2, 3, 4];
const WITHOUT_3 = [0, 1, 2, 4];
/** A leader that gets nowhere is given up sooner than usual. */
const IMPATIENT = { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 10_000 };

const hash = new Uint8Array(32);

describe("a bad message", () => {
	// Spec: ENC-2
	test("that is malformed, oversized or not canonical is its sender's fault, and stops nobody", () => {
		const cohort = new CohortSimulation();
		const done = encodeMessage({ kind: "done", proposalHash: hash });
		const bodies = [
			done.subarray(1),
			canonical({ kind: "done", proposalHash: new Uint8Array(31) }),
			canonical({ kind: "done", proposalHash: hash, extra: 1 }),
			new Uint8Array(2 ** 20 + 1),
		];
		cohort.simulation.at(100, () => {
			const sum = cohort.sums.get(cohort.peer(0));
			const faults = [done, ...bodies].map(
				(body) => sum?.receive(cohort.peer(3), { kind: "session", iteration: 0, body }, 100).faults,
			);
			expect(faults).toEqual([
				[],
				...bodies.map(() => [
					expect.objectContaining({ peer: cohort.peer(3), code: "aggregation.malformed", proof: false }),
				]),
			]);
		});
		cohort.runUntilEnded();
		expectReleased(cohort, ALL, ALL);
	});

	// Spec: ENC-6
	test("from outside the electorate is ignored and blamed on its sender", () => {
		const cohort = new CohortSimulation();
		const stranger = keysForTests(1, 99)[0] as SigningKey;
		const message = { kind: "done", proposalHash: hash, iteration: 0 } as const;
		cohort.simulation.inject({ from: stranger.peer, to: cohort.peer(0), message });
		cohort.runUntilEnded();
		expect(cohort.simulation.faults(cohort.peer(0))).toMatchObject([
			{ peer: stranger.peer, code: "aggregation.not_a_member", proof: false },
		]);
		expectReleased(cohort, ALL, ALL);
	});

	const inputs: [
		string,
		(message: MessageOf<"input">, blob: Uint8Array, key: SigningKey) => Instead<"input">,
	][] = [
		[
			"wrongly signed",
			({ meta }) => ({ message: { kind: "input", meta: { ...meta, signature: new Uint8Array(64) } } }),
		],
		["oversized", (_, blob) => ({ blob: new Uint8Array(blob.length + 3) })],
		["not what was signed", (_, blob) => ({ blob: blob.map((byte) => byte ^ 1) })],
		["without its vector", () => ({ blob: undefined })],
		[
			"replayed from another session",
			({ meta }, _, key) => ({ message: { kind: "input", meta: resign(key, { ...meta, sid: hash }) } }),
		],
	];
	// Spec: ENC-5
	test.each(inputs)(
		"an input that is %s: its sender is blamed and left out",
		{ tags: "slow" },
		(_, change) => {
			const cohort = new CohortSimulation({ minimumSurvivors: 3 });
			corrupt(cohort, 3, "input", (message, { blob }) =>
				change(message, blob as Uint8Array, cohort.keys[3] as SigningKey),
			);
			cohort.runUntilEnded(WITHOUT_3);
			expect(blamed(cohort, 0)).toEqual(["3 aggregation.bad_input"]);
			expectReleased(cohort, WITHOUT_3, WITHOUT_3);
		},
	);

	test("an input outside the ring is refused where it is given", () => {
		const cohort = new CohortSimulation({ modulusBits: 16 });
		cohort.provide = false;
		cohort.simulation.run({ untilMs: 4000 });
		const give = (input: Uint32Array) => () => cohort.sums.get(cohort.peer(1))?.provideInput(0, input, 4000);
		expect(give(new Uint32Array(40).fill(65536))).toThrow(/outside 0 to 2\^16/);
		expect(give(new Uint32Array(39))).toThrow(/39 values/);
		expect(give(new Uint32Array(40).fill(65535))).not.toThrow();
		expect(give(new Uint32Array(40))).toThrow(/No input is wanted/);
	});
});

describe("a participant", () => {
	// Spec: KEY-1, AGG-1
	test("that starts from another model refuses to join and blames the coordinator", () => {
		const cohort = new CohortSimulation({
			configure: (config, i) => (i === 3 ? { ...config, modelHash: new Uint8Array(32).fill(9) } : config),
		});
		cohort.runUntilEnded(WITHOUT_3);
		expect(blamed(cohort, 3)).toContain("0 aggregation.session_mismatch");
		expectReleased(cohort, WITHOUT_3, WITHOUT_3);
	});

	// Spec: AGG-4
	test("whose sealed share is bad is named by the holder, and stays in U2 once it opens a good one", () => {
		const cohort = new CohortSimulation({ configure: dealer(3, "seals zeros") });
		cohort.runUntilEnded();
		expect(blamed(cohort, 1)).toEqual(["3 aggregation.bad_share"]);
		expect(cohort.output(1, "input_wanted")?.cohort).toEqual(cohort.peers);
		expectReleased(cohort, ALL, ALL);
	});

	test("is named all the same among so many that their shares are checked together", () => {
		const all = Array.from({ length: 18 }, (_, i) => i);
		const cohort = new CohortSimulation({ members: all.length, configure: dealer(3, "seals zeros") });
		cohort.runUntilEnded();
		expect(blamed(cohort, 1)).toEqual(["3 aggregation.bad_share"]);
		expect(blamed(cohort, 2)).toEqual([]);
		expectReleased(cohort, all, all);
	});

	// Spec: AGG-5
	test("whose sealed share is bad and that does not open it is left out of U2", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3, configure: dealer(3, "seals zeros") });
		corrupt(cohort, 3, "openShares", () => null);
		cohort.runUntilEnded(WITHOUT_3);
		expect(blamed(cohort, 1)).toEqual(["3 aggregation.bad_share"]);
		expect(cohort.output(0, "input_wanted")?.cohort).toEqual(WITHOUT_3.map((i) => cohort.peer(i)));
		expectReleased(cohort, WITHOUT_3, WITHOUT_3);
	});

	// Spec: AGG-5
	test("that deals shares off its polynomials is proven bad and left out", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		corrupt(cohort, 3, "bundle", ({ bundle, ...dealt }) => {
			const response = bundle.response.map((byte, i) => (i === 20 ? byte ^ 1 : byte));
			return { message: { ...dealt, bundle: resign(cohort.keys[3], { ...bundle, response }) } };
		});
		cohort.runUntilEnded(WITHOUT_3);
		const proof = cohort.simulation
			.faults(cohort.peer(0))
			.find(({ code }) => code === "aggregation.bad_dealer");
		expect(proof).toMatchObject({ peer: cohort.peer(3), proof: true });
		expectReleased(cohort, WITHOUT_3, WITHOUT_3);
	});

	// Spec: AGG-4
	test("opens no more shares than there may be corrupt holders, however many complain", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		for (const liar of [1, 2]) {
			corrupt(cohort, liar, "ack", (message) => {
				const complaint = signStatement<Complaint>(cohort.keys[liar] as SigningKey, {
					kind: "complaint",
					sid: message.sid,
					dealer: cohort.peer(3),
				});
				return { message: { ...message, complaints: [complaint] } };
			});
		}
		let most = 0;
		corrupt(cohort, 3, "openShares", ({ opened }) => {
			most = Math.max(most, opened.length);
			return {};
		});
		cohort.runUntilEnded(WITHOUT_3);
		expect(most).toBe(1);
		expectReleased(cohort, WITHOUT_3, WITHOUT_3);
	});

	/** Reveals another self seed than its own. */
	function revealWrongly(cohort: CohortSimulation, index: number): void {
		corrupt(cohort, index, "reveal", (message) => {
			const reveal = resign(cohort.keys[index], { ...message.reveal, seed: new Uint8Array(32) });
			return { message: { ...message, reveal } };
		});
	}

	// Spec: AGG-11
	test("that reveals a wrong self seed is blamed; its shares give the right one", () => {
		const cohort = new CohortSimulation();
		revealWrongly(cohort, 3);
		cohort.runUntilEnded();
		expect(blamed(cohort, 0)).toEqual(["3 aggregation.wrong_reveal"]);
		expectReleased(cohort, ALL, ALL);
	});

	// Spec: AGG-13
	test.each([
		["", {}],
		[", where inputs are screened", { coordinates: 40, privateInputs: true, normBound: 20_000 }],
	])(
		"that also shared a wrong self seed spoils the sum, for which everybody can prove it guilty%s",
		{ tags: "slow" },
		(_, rules) => {
			const lying = dealer(3, "shares another seed");
			const cohort = new CohortSimulation({
				input: (index, length) => new Uint32Array(length).fill(index + 1),
				configure: (config, i) => ({
					...lying(config, i),
					...("coordinates" in rules ? { screening: rules } : {}),
				}),
			});
			revealWrongly(cohort, 3);
			cohort.runUntilEnded();
			for (const index of ALL) {
				expect(cohort.output(index, "spoiled")).toEqual({ kind: "spoiled", offender: cohort.peer(3) });
				expect(cohort.released(index)).toBeUndefined();
				const proof = cohort.simulation.faults(cohort.peer(index)).find((fault) => fault.proof);
				expect(proof).toMatchObject({ peer: cohort.peer(3), code: "aggregation.wrong_secret" });
			}
		},
	);

	// Spec: AGG-13
	test.each([
		["before", 200],
		["after", 2000],
	])("that opens a spoiled sum to one member %s the conviction splits nobody off", (_, afterMs) => {
		const cohort = new CohortSimulation({ configure: dealer(3, "shares another seed") });
		const { simulation } = cohort;
		const cheater = cohort.peer(3);
		// The cheater withholds its seed from the collector, and builds the opening from everybody's stored secrets.
		corrupt(cohort, 3, "reveal", ({ reveal: { proposalHash } }) => {
			const secrets = cohort.peers.map((peer) => heldSecrets(cohort, peer));
			const { bundles } = decodeMessage(secrets[0]!.records) as MessageOf<"records">;
			const opening = encodeSecrets(cohortGraph(cohort.peers, { graph: "complete" }, hash), {
				seeds: secrets.map(({ selfSeed }) => selfSeed),
				rests: bundles.toSorted((a, b) => (a.author < b.author ? -1 : 1)).map(statementHash),
				dropped: [],
				roster: [],
				bundles: [],
			});
			const message = { kind: "opening", proposalHash, iteration: 0 } as const;
			simulation.at(simulation.nowMs + afterMs, () =>
				simulation.inject({ from: cheater, to: cohort.peer(4), message, blob: opening }),
			);
			return null;
		});
		simulation.intercept(({ from, message }) =>
			from === cheater && message.kind === "opening" ? [] : undefined,
		);
		simulation.run({ untilMs: 4500 });
		expect(cohort.output(0, "spoiled")?.offender).toBe(cheater);
		expectReleased(cohort, WITHOUT_3, ALL);
	});

	// Spec: AGG-13
	test("that is accused of it without proof is none the worse, and the accuser is blamed", () => {
		const cohort = new CohortSimulation();
		const bundles = new Map<string, Bundle>();
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "bundle") bundles.set(message.bundle.author, message.bundle);
			return undefined;
		});
		corrupt(cohort, 0, "opening", () => null);
		cohort.simulation.intercept(({ from, message }) => {
			if (from !== cohort.peer(4) || message.kind !== "reveal") return undefined;
			const { proposalHash } = message.reveal;
			const accusation: CohortMessage = {
				kind: "conviction",
				proposalHash,
				bundle: bundles.get(cohort.peer(3)) as Bundle,
				parts: [],
				iteration: 0,
			};
			cohort.simulation.inject({ from, to: cohort.peer(1), message: accusation });
			return undefined;
		});
		cohort.runUntilEnded();
		expect(blamed(cohort, 1)).toEqual(["4 aggregation.bad_opening"]);
		expectReleased(cohort, ALL, ALL);
	});

	// Spec: AGG-11
	test("that opens a share it was not dealt is blamed; the others' shares suffice", () => {
		const cohort = new CohortSimulation();
		corrupt(cohort, 4, "reveal", () => null);
		let lied = false;
		corrupt(cohort, 3, "shareReply", (message) => {
			lied = true;
			return { message: { ...message, parts: message.parts.map((part) => ({ ...part, value: hash })) } };
		});
		// Theirs come later.
		for (const honest of [1, 2, 4]) corrupt(cohort, honest, "shareReply", () => (lied ? {} : null));
		cohort.runUntilEnded();
		expect(blamed(cohort, 0)).toEqual(["3 aggregation.wrong_share"]);
		expectReleased(cohort, ALL, ALL);
	});

	/** Signs something else about its masked input. */
	function projectWrongly(
		cohort: CohortSimulation,
		index: number,
		change: (packed: Uint8Array) => Uint8Array,
	) {
		const changed = (projection: Projection | undefined) =>
			projection && resign(cohort.keys[index], { ...projection, packed: change(projection.packed) });
		corrupt(cohort, index, "judged", (m) => ({ message: { ...m, projection: changed(m.projection) } }));
	}

	// Spec: AGG-8
	test("that signs a false projection is blamed, and its input is compared instead", () => {
		const cohort = new CohortSimulation();
		projectWrongly(cohort, 3, (packed) => packed.map((byte) => byte ^ 1));
		cohort.runUntilEnded();
		expect(blamed(cohort, 0)).toEqual(["3 aggregation.wrong_projection"]);
		expect(expectReleased(cohort, ALL, ALL)).toBe(0);
	});

	test("whose projection has a wrong length holds nobody up", () => {
		const cohort = new CohortSimulation({ modulusBits: 16 });
		projectWrongly(cohort, 3, (packed) => packed.subarray(1));
		cohort.runUntilEnded();
		expect(expectReleased(cohort, ALL, ALL)).toBe(0);
	});

	// Spec: CON-11
	test("that votes twice is proven to", () => {
		const cohort = new CohortSimulation();
		const votes = [1, 2].map((byte) => {
			const value = new Uint8Array(32).fill(byte);
			return signVote(cohort.keys[3] as SigningKey, SLOT, { kind: "vote", iteration: 0, value });
		});
		const message = { iteration: 0, asks: false, statements: votes, certificates: [] };
		cohort.simulation.inject({
			from: cohort.peer(3),
			to: cohort.peer(1),
			message: { kind: "decision", message, values: [] },
		});
		cohort.runUntilEnded();
		const [fault] = cohort.simulation.faults(cohort.peer(1));
		expect(fault).toMatchObject({ peer: cohort.peer(3), code: "decision.equivocation", proof: true });
		expectReleased(cohort, ALL, ALL);
	});
});

describe("a coordinator", () => {
	const graphOf = (cohort: CohortSimulation) =>
		cohortGraph(cohort.peers, { graph: "complete" }, new Uint8Array(32));

	/** Every masked input that was sent in the first iteration. */
	function captureInputs(cohort: CohortSimulation): Map<string, { meta: InputMeta; packed: Uint8Array }> {
		const inputs = new Map<string, { meta: InputMeta; packed: Uint8Array }>();
		cohort.simulation.intercept(({ from, message, blob }) => {
			if (message.kind === "input" && message.iteration === 0 && blob !== undefined)
				inputs.set(from, { meta: message.meta, packed: blob });
			return undefined;
		});
		return inputs;
	}

	/** What the first coordinator would propose to have other inputs in the sum. */
	function proposalOf(
		cohort: CohortSimulation,
		message: MessageOf<"propose">,
		inputs: ReadonlyMap<string, { meta: InputMeta; packed: Uint8Array }>,
	) {
		const packed = [...inputs.values()].map((input) => input.packed);
		const sum = runAggregationTask({ kind: "sum", inputs: packed, length: 40, modulusBits: 24 });
		if (sum.kind !== "sum") throw new Error("not a sum");
		const metas = new Map([...inputs].map(([author, { meta }]) => [author, meta]));
		const { origin } = message.proposed;
		const proposal = {
			...message.proposed.proposal,
			sumHash: sha256(sum.packed),
			survivors: encodeMembers(cohort.peers, metas.keys()),
			metaTree: cohortTree(graphOf(cohort), metas, metaLeaf).root,
		};
		const hash = proposalHash(origin.sidPre, proposal);
		const signed = resign<ProposalHeader>(cohort.keys[0], { ...origin, proposalHash: hash });
		const evidence = { metas: [...metas.values()], proof: [] };
		return {
			hash,
			message: { kind: "propose", proposed: { proposal, origin: signed }, evidence } as const,
			blob: sum.packed,
		};
	}

	// Spec: AGG-7
	test("that leaves out an input after its receipt is blamed by that member", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3, timing: IMPATIENT });
		const inputs = captureInputs(cohort);
		const victim = cohort.peer(4);
		corrupt(cohort, 0, "propose", (message, { to }) =>
			to === victim
				? proposalOf(cohort, message, new Map([...inputs].filter(([peer]) => peer !== victim)))
				: {},
		);
		cohort.runUntilEnded();
		expect(cohort.simulation.faults(victim)[0]?.message).toContain("leaves out this node's confirmed input");
	});

	// Spec: AGG-7, AGG-9
	test("that has two survivor sets voted on gets neither decided, is proven guilty, and the next one goes on", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3, timing: IMPATIENT });
		const inputs = captureInputs(cohort);
		const fooled = [cohort.peer(3), cohort.peer(4)];
		let other: Uint8Array | undefined;
		corrupt(cohort, 0, "propose", (message, { to }) => {
			if (!fooled.includes(to)) return {};
			const instead = proposalOf(cohort, message, inputs);
			other = instead.hash;
			return instead;
		});
		// Its vote names what it has shown to each.
		cohort.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== cohort.peer(0) || message.kind !== "decision" || !fooled.includes(to)) return undefined;
			if (other === undefined) return undefined;
			const from_ = cohort.configs[0]?.modelHash as Uint8Array;
			const value = { from: from_, sum: { iteration: 0, proposalHash: other } };
			const statements = message.message.statements.map((signed) =>
				signed.statement.kind === "vote" && signed.by === from && signed.statement.iteration === 0
					? signVote(cohort.keys[0] as SigningKey, SLOT, { ...signed.statement, value: valueHash(value) })
					: signed,
			);
			return [
				{
					...envelope,
					message: { ...message, message: { ...message.message, statements }, values: [value] },
				},
			];
		});
		cohort.runUntilEnded();
		expect(expectReleased(cohort, ALL, ALL)).toBeGreaterThan(0);
		const proofs = ALL.slice(1).flatMap((i) =>
			cohort.simulation.faults(cohort.peer(i)).filter(({ proof }) => proof),
		);
		expect(proofs.length).toBeGreaterThan(0);
		for (const { peer, code, evidence } of proofs) {
			expect([peer, code]).toEqual([cohort.peer(0), "decision.equivocation"]);
			expect(evidence).toHaveLength(2);
		}
	});

	// Spec: AGG-2, AGG-7
	test("that shows two rosters gets no vote of those whom it shut out", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3, timing: IMPATIENT });
		corrupt(cohort, 0, "roster", ({ header, adverts, proof }, { to }) => {
			if (cohort.peers.indexOf(to) < 3) return {};
			const fewer = adverts.filter(({ author }) => author !== cohort.peer(2));
			const members = encodeMembers(
				cohort.peers,
				fewer.map(({ author }) => author),
			);
			const byAuthor = new Map(fewer.map((advert) => [advert.author, advert]));
			const { root } = cohortTree(graphOf(cohort), byAuthor, advertLeaf);
			const signed = resign(cohort.keys[0], { ...header, rosterRoot: rosterRootOf(members, root) });
			return { message: { kind: "roster", members, root, proof, adverts: fewer, header: signed } };
		});
		cohort.runUntilEnded();
		for (const i of [3, 4]) expect(blamed(cohort, i)).toContain("0 aggregation.bad_proposal");
		expect(expectReleased(cohort, ALL, ALL)).toBeGreaterThan(0);
	});

	// Spec: AGG-5, AGG-9
	test("cannot get the self seed of a victim it showed another share set", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3, timing: IMPATIENT });
		const inputs = captureInputs(cohort);
		const bundles = new Map<string, Bundle>();
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "bundle") bundles.set(message.bundle.author, message.bundle);
			if (message.kind === "shares")
				for (const { bundle } of message.dealt) bundles.set(bundle.author, bundle);
			return undefined;
		});
		const victim = cohort.peer(4);
		corrupt(cohort, 0, "shareSet", ({ header, opened, proof }, { to }) => {
			if (to !== victim) return {};
			const few = [cohort.peer(0), cohort.peer(1), victim];
			const bits = encodeMembers(cohort.peers, few);
			const shown = new Map(few.map((peer) => [peer, bundles.get(peer) as Bundle]));
			const { root } = cohortTree(graphOf(cohort), shown, bundleLeaf);
			const forged = resign(cohort.keys[0], {
				...header,
				shareSetHash: shareSetHashOf(header.sid, bits, root),
			});
			return { message: { kind: "shareSet", header: forged, cohort: bits, root, proof, opened } };
		});
		corrupt(cohort, 0, "propose", (message) => proposalOf(cohort, message, inputs));
		cohort.runUntilEnded();
		expect(inputs.has(victim)).toBe(true);
		for (const i of [1, 2, 3]) expect(blamed(cohort, i)).toContain("0 aggregation.bad_proposal");
		expect(expectReleased(cohort, ALL, ALL)).toBeGreaterThan(0);
	});

	// Spec: AGG-8
	test("that adds up wrongly finds it out from the projections before anything is decided", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		const sum = cohort.sums.get(cohort.peer(0));
		if (sum === undefined) throw new Error("no such member");
		const completed = sum.completed.bind(sum);
		sum.completed = (id, result, nowMs) => {
			if (result instanceof Error || result.kind !== "sum") return completed(id, result, nowMs);
			const wrong = runAggregationTask({
				kind: "sum",
				inputs: [result.packed.map((byte) => byte ^ 1)],
				length: 40,
				modulusBits: 24,
			});
			return completed(id, wrong, nowMs);
		};
		cohort.runUntilEnded();
		expect(cohort.output(0, "skipped")).toMatchObject({
			iteration: 0,
			reason: "the masked sum does not match the survivors' inputs",
		});
		expect(expectReleased(cohort, ALL, ALL)).toBe(1);
	});

	// Spec: AGG-4
	test("that changes a sealed share is blamed itself, and no share is opened", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		let opened = false;
		corrupt(cohort, 0, "shares", (message, { to }) => {
			if (to !== cohort.peer(4)) return {};
			const dealt = message.dealt.map((one) => ({ ...one, sealed: one.sealed.map((b) => b ^ 1) }));
			return { message: { ...message, dealt } };
		});
		cohort.simulation.intercept(({ message }) => {
			opened ||= message.kind === "openShares";
			return undefined;
		});
		cohort.runUntilEnded();
		expect(blamed(cohort, 4)).toEqual(["0 aggregation.bad_shares", "0 aggregation.bad_share_set"]);
		expect(opened).toBe(false);
		cohort.check();
	});

	// Spec: AGG-11
	test("that opens with a wrong seed is blamed, and the others open the sum without it", () => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		corrupt(cohort, 0, "opening", (_, { blob }) => {
			const opening = decodeSecrets(graphOf(cohort), blob as Uint8Array);
			const seeds = opening.seeds.map((seed, i) => (i === 2 ? new Uint8Array(32) : seed));
			return { blob: encodeSecrets(graphOf(cohort), { ...opening, seeds }) };
		});
		cohort.runUntilEnded();
		for (const i of [1, 2, 3, 4]) expect(blamed(cohort, i)).toEqual(["0 aggregation.bad_opening"]);
		expect(expectReleased(cohort, ALL, ALL)).toBe(0);
	});

	// Spec: AGG-12
	test.each([
		["nobody", []],
		["some", [1, 3]],
	])("that gives the opening to %s keeps it from none", (_, favourites) => {
		const cohort = new CohortSimulation({ minimumSurvivors: 3 });
		corrupt(cohort, 0, "opening", (_message, { to }) =>
			favourites.some((index) => cohort.peer(index) === to) ? {} : null,
		);
		cohort.runUntilEnded();
		expect(expectReleased(cohort, ALL, ALL)).toBe(0);
	});
});

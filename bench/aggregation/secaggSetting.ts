/** The parameters of one secure aggregation benchmark, shared by its threads. */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { type SigningKey, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import {
	type CohortParameters,
	cohortParameters,
	graphSeedOf,
	type PublicComputations,
	SecureSum,
	type SumMessage,
	sumMessages,
} from "../../protocols/aggregation/index.ts";
import type { PeerId, RandomBytes } from "../../protocols/contract.ts";
import type { Electorate } from "../../protocols/decision/index.ts";

const sumMessageSchema = z.discriminatedUnion("kind", [...sumMessages]);

export interface Packet {
	readonly from: PeerId;
	readonly to: PeerId;
	readonly body: Uint8Array;
	readonly blob?: Uint8Array | undefined;
	/** The length of the longest chain of messages that ends in this one. */
	readonly delays: number;
	/**
	 * Whether no other packet shares this body, so that it can be transferred between threads and freed once it
	 * is read.
	 */
	readonly isOnly?: boolean;
}

export interface Setting {
	/** Identity seeds, in the order of their peer ids. The first member is the coordinator. */
	readonly seeds: readonly Uint8Array[];
	readonly peers: readonly PeerId[];
	readonly corruption: number;
	readonly minimumSurvivors: number;
	readonly cohort: CohortParameters;
	readonly graphSeed: Uint8Array;
	readonly length: number;
	readonly modulusBits: number;
	/** The indices of the members that drop out after the others have masked against them. */
	readonly dropped: readonly number[];
}

/** @param tolerated fraction of the members that may be missing from the sum */
export function settingOf(options: {
	readonly members: number;
	readonly corruptFraction: number;
	readonly tolerated: number;
	readonly dropout: number;
	readonly length: number;
	readonly modulusBits: number;
	readonly random: RandomBytes;
}): Setting {
	const { members, corruptFraction, tolerated, dropout, length, modulusBits, random } = options;
	const keyed = Array.from({ length: members }, () => {
		const seed = random(32);
		return { seed, peer: signingKeyFromSeed(seed).peer };
	}).sort((a, b) => (a.peer < b.peer ? -1 : 1));
	const corruption = Math.floor(corruptFraction * members + 1e-9);
	const minimumSurvivors = Math.max(2, members - Math.floor(tolerated * members + 1e-9));
	const cohort = cohortParameters({ members, corruption, dropped: members - minimumSurvivors });
	const beacon = random(32);
	// Drop every k-th member, so that the coordinator survives and no member loses all of its neighbors.
	const lost = Math.floor(dropout * members + 1e-9);
	const dropped = Array.from(
		{ length: lost },
		(_, i) => members - 1 - Math.floor((i * (members - 1)) / lost),
	);
	return {
		seeds: keyed.map(({ seed }) => seed),
		peers: keyed.map(({ peer }) => peer),
		corruption,
		minimumSurvivors,
		cohort,
		graphSeed: cohort.graph === "ring" ? graphSeedOf(beacon) : beacon,
		length,
		modulusBits,
		dropped,
	};
}

const sharedElectorates = new WeakMap<Setting, Electorate>();

/** Creates one member's aggregation. The first member leads, and all members are connected to each other. */
export function createAggregation(
	setting: Setting,
	self: SigningKey,
	random: RandomBytes,
	computations?: PublicComputations,
): SecureSum {
	const electorate = sharedElectorates.get(setting) ?? {
		members: setting.peers,
		corruption: setting.corruption,
	};
	sharedElectorates.set(setting, electorate);
	const federationId = "be".repeat(32);
	return new SecureSum({
		self,
		slot: { scope: federationId, subject: "step", instance: "bench/0" },
		electorate,
		leaderOf: (iteration) => setting.peers[iteration % setting.peers.length] as PeerId,
		linked: setting.peers,
		records: [],
		held: new Map(),
		computations,
		rulesOf: () => ({
			federationId,
			jobId: "bench",
			round: 0,
			configHash: new Uint8Array(32),
			minimumSurvivors: setting.minimumSurvivors,
			cohort: setting.cohort,
			graphSeed: setting.graphSeed,
			length: setting.length,
			modulusBits: setting.modulusBits,
			phaseTimeoutMs: 60_000,
			random,
		}),
	});
}

export function encodeSumMessage(message: SumMessage): Uint8Array {
	return encodeCanonical(message as never);
}

export function decodeSumMessage(bytes: Uint8Array): SumMessage {
	return sumMessageSchema.parse(decodeCanonical(bytes, bytes.length));
}

/** Returns the kind of a message, or of the session's message inside it. */
export function kindOf(message: SumMessage): string {
	if (message.kind !== "session") return message.kind;
	return (decodeCanonical(message.body, message.body.length) as { kind: string }).kind;
}

/** Returns a member's input, chosen so that the expected sum is easy to compute ({@link isSumOf}). */
export function inputOf(
	index: number,
	{ length, modulusBits }: Pick<Setting, "length" | "modulusBits">,
): Uint32Array {
	const mask = lowBits(modulusBits);
	const offset = Math.imul(index + 1, 40_503);
	const values = new Uint32Array(length);
	for (let i = 0; i < length; i++) values[i] = (Math.imul(i + 1, 2_654_435_761) + offset) & mask;
	return values;
}

/** Whether `sum` is the sum of these members' inputs. */
export function isSumOf(
	indices: readonly number[],
	sum: Uint32Array,
	{ length, modulusBits }: Pick<Setting, "length" | "modulusBits">,
): boolean {
	const mask = lowBits(modulusBits);
	const offsets = indices.reduce((total, index) => (total + Math.imul(index + 1, 40_503)) | 0, 0);
	if (sum.length !== length) return false;
	for (let i = 0; i < length; i++) {
		const total = Math.imul(Math.imul(i + 1, 2_654_435_761), indices.length) + offsets;
		if ((((total & mask) ^ (sum[i] as number)) & mask) !== 0) return false;
	}
	return true;
}

function lowBits(modulusBits: number): number {
	return modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
}

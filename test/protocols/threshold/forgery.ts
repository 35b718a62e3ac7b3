/** Forged epochs, and a leader that proposes one. */
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import {
	addScalars,
	multiplyScalars,
	ORDER,
	type Scalar,
	scalarOf,
} from "#crypto/primitives/ristretto255.ts";
import { areCommitments } from "#crypto/threshold/dealing.ts";
import { forEachPurpose, GROUPS } from "#crypto/threshold/keyset.ts";
import { certificateOf, type Statement, signStatement } from "#protocols/decision/statements.ts";
import {
	type CertifiedEpoch,
	type EpochRecord,
	epochSlot,
	packCommitments,
	recordHash,
	unpackCommitments,
} from "#protocols/threshold/epoch.ts";
import { confirmationsFor, leadersOf } from "#protocols/threshold/plan.ts";
import type { KeySimulation } from "./keySimulation.ts";

/** The members' indices in the order in which they lead an epoch of the present charter. */
export function leaders({ chain, keys }: KeySimulation, epoch: number): number[] {
	const place = { charterVersion: chain.head.version, epoch };
	return leadersOf(chain.federationId, place, chain.electorate.members).map((peer) =>
		keys.findIndex((key) => key.peer === peer),
	);
}

/** A record with other commitments that have the same values at the given indices; index 0 is the public key. */
export function shifted(record: EpochRecord, keptIndices: readonly number[]): EpochRecord {
	const zero = scalarOf(0);
	let vanishing: Scalar[] = [scalarOf(1)];
	for (const root of keptIndices) {
		const [product, negated] = [vanishing, scalarOf((ORDER - BigInt(root)) % ORDER)];
		vanishing = [zero, ...product].map((lower, k) =>
			addScalars(lower, multiplyScalars(product[k] ?? zero, negated)),
		);
	}
	const right = unpackCommitments(record.commitments);
	// The sweep may have garbled them already.
	if (!areCommitments(right, record.plan.threshold)) return record;
	const commitments = forEachPurpose((purpose) =>
		right[purpose].map((commitment, k) => {
			const { combine, multiplyBase } = GROUPS[purpose];
			const shift = vanishing[k] ?? zero;
			return shift.some((byte) => byte !== 0) ? combine([commitment, multiplyBase(shift)]) : commitment;
		}),
	);
	return { ...record, commitments: packCommitments(commitments) };
}

/** A record with a certificate that every member signed, as if all of them were corrupt. */
export function signedByAll({ chain, keys }: KeySimulation, record: EpochRecord): CertifiedEpoch {
	const slot = epochSlot(chain.federationId, record.plan);
	const statement = { kind: "final", iteration: 0, value: recordHash(record) } as const;
	const members = chain.at(record.plan.charterVersion)?.members.map(({ peer }) => peer) ?? [];
	const signers = keys.filter(({ peer }) => members.includes(peer));
	const signatures = new Map(signers.map((key) => [key.peer, signStatement(key, slot, statement).signature]));
	return { record, certificate: certificateOf(members, statement, signatures) };
}

/**
 * Makes the first leader of an epoch propose a forged record in place of its own, and certify it with its accomplices
 * as soon as enough honest members sign.
 * @param cheaters the first leader and its accomplices
 * @returns whether it has proposed, and the honest members that voted for the forgery
 */
export function cheatAsLeader(
	federation: KeySimulation,
	epoch: number,
	cheaters: readonly number[],
	forge: (record: EpochRecord) => EpochRecord,
): { hasProposed: boolean; readonly voters: Set<PeerId> } {
	const { simulation, chain } = federation;
	const { members } = chain.electorate;
	const corrupt = cheaters.map((index) => federation.keys[index] as SigningKey);
	const leader = corrupt[0] as SigningKey;
	const honest = members.filter((peer) => !corrupt.some((key) => key.peer === peer));
	const place = { charterVersion: chain.head.version, epoch };
	const slot = epochSlot(chain.federationId, place);
	const signed = { vote: new Map<PeerId, Uint8Array>(), final: new Map<PeerId, Uint8Array>() };
	const attack = { hasProposed: false, voters: new Set<PeerId>() };
	let record: EpochRecord | undefined;
	const send = (said: object) => {
		const message = { iteration: 0, asks: false, statements: [], certificates: [], ...said };
		for (const to of honest)
			simulation.inject({ from: leader.peer, to, message: { kind: "decision", ...place, record, message } });
	};
	const count = (by: PeerId, statement: Statement, signature: Uint8Array) => {
		if (statement.kind === "skip" || statement.iteration > 0 || !honest.includes(by)) return;
		const signatures = signed[statement.kind].set(by, signature);
		attack.voters.add(by);
		for (const key of corrupt) signatures.set(key.peer, signStatement(key, slot, statement).signature);
		if (signatures.size >= confirmationsFor(chain.head))
			send({ certificates: [certificateOf(members, statement, signatures)] });
	};
	simulation.intercept(({ from, to, message }) => {
		if (message.kind !== "decision" || message.epoch !== epoch) return undefined;
		const { statements } = message.message;
		if (to === leader.peer)
			for (const { by, statement, signature } of statements) count(by, statement, signature);
		if (from === leader.peer && message.record !== undefined && record === undefined) {
			record = forge(message.record);
			attack.hasProposed = true;
			send({
				statements: [signStatement(leader, slot, { kind: "vote", iteration: 0, value: recordHash(record) })],
			});
		}
		const isFirstVote = statements.some(
			({ statement }) => statement.iteration === 0 && statement.kind !== "skip",
		);
		return isFirstVote && (from === leader.peer || to === leader.peer) ? [] : undefined;
	});
	return attack;
}

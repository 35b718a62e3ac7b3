/** Members of a simulated cohort that send something else than the protocol has them send. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { AggregationMessage } from "#protocols/aggregation/index.ts";
import { proposalHash } from "#protocols/aggregation/proposal.ts";
import type { Complaint, MessageOf, Proposal } from "#protocols/aggregation/wire/messages.ts";
import { signStatement } from "#protocols/aggregation/wire/statements.ts";
import type { PeerId, RandomBytes } from "#protocols/contract.ts";
import type { CohortMessage, CohortSimulation } from "./cohortSimulation.ts";

/** What a message travels with. */
export interface Sent {
	readonly to: PeerId;
	readonly blob?: Uint8Array | undefined;
	readonly iteration: number;
}

/** What travels instead; null for nothing. */
export type Instead<K extends AggregationMessage["kind"]> = {
	readonly message?: MessageOf<K>;
	readonly blob?: Uint8Array | undefined;
} | null;

/** Replaces what one member sends of some kind to others. */
export function corrupt<K extends AggregationMessage["kind"]>(
	cohort: CohortSimulation,
	index: number,
	kind: K,
	change: (message: MessageOf<K>, sent: Sent) => Instead<K>,
): void {
	cohort.simulation.intercept((envelope) => {
		const { from, to, message, blob } = envelope;
		if (from !== cohort.peer(index) || message.kind !== kind) return undefined;
		const { iteration } = message as { iteration: number };
		const changed = change(message as never, { to, blob, iteration });
		if (changed === null) return [];
		return [
			{ ...envelope, ...changed, message: { ...(changed.message ?? message), iteration } as CohortMessage },
		];
	});
}

/** Signs a changed statement with its author's key again. */
export function resign<T extends { kind: string; author: string; signature: Uint8Array }>(
	key: SigningKey | undefined,
	statement: T,
): T {
	const { signature: _, author: __, ...fields } = statement;
	return signStatement<T>(key as SigningKey, fields as never);
}

/** A proposal with some fields changed, hashed and signed again by its proposer. */
export function reproposed<Message extends MessageOf<"propose">>(
	key: SigningKey | undefined,
	message: Message,
	changes: Partial<Proposal>,
): Message {
	const proposal = { ...message.proposed.proposal, ...changes };
	const { origin } = message.proposed;
	const signed = resign(key, { ...origin, proposalHash: proposalHash(origin.sidPre, proposal) });
	return { ...message, proposed: { proposal, origin: signed } };
}

/** A member's signed complaints about every other member. */
export function complaintsAbout(cohort: CohortSimulation, index: number, sid: Uint8Array): Complaint[] {
	return cohort.peers
		.filter((dealer) => dealer !== cohort.peer(index))
		.map((dealer) =>
			signStatement<Complaint>(cohort.keys[index] as SigningKey, { kind: "complaint", sid, dealer }),
		);
}

/** Randomness that makes a dealer share another mask key than it advertised: the key is drawn first, and shared after the third draw. */
export function withOtherMaskKey(random: RandomBytes): RandomBytes {
	const drawn: Uint8Array[] = [];
	return (length) => {
		const bytes = random(length);
		const [maskKey = bytes] = drawn;
		if ([3, 4].includes(drawn.push(bytes))) maskKey[8] = (maskKey[8] as number) ^ 0xff;
		return bytes;
	};
}

/** What a member says of others: `<index> <code>`, each once. */
export function blamed(cohort: CohortSimulation, index: number): string[] {
	const faults = cohort.simulation.faults(cohort.peer(index));
	return [...new Set(faults.map(({ peer, code }) => `${cohort.peers.indexOf(peer)} ${code}`))];
}

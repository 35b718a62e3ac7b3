/** Members that cosign one another's audit logs, while one log grows, forks or is rolled back. */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { type PeerId, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { type AuditKeys, signHead, textOf, witnessKeyOf } from "#protocols/audit/witnessing/keys.ts";
import {
	type CosignedHead,
	decodeWitnessMessage,
	decodeWitnessRecord,
	type SignedHead,
	type WitnessMessage,
	witnessMessageSchema,
} from "#protocols/audit/witnessing/messages.ts";
import type { ProofTask, WitnessOutput } from "#protocols/audit/witnessing/state.ts";
import { requiredCosignatures, Witnessing } from "#protocols/audit/witnessing/witnessing.ts";
import { cosign, isSignedBy } from "#src/audit/notes/signedNote.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysOf, madeLog, seedOf, withProofs } from "../../src/audit/madeLogs.ts";
import { isSame } from "../harness/changes.ts";
import type { Run, Signer, Target } from "../harness/target.ts";

const AUDIT_KEYS = [0, 1, 2, 3].map(keysOf);
const KEYS = AUDIT_KEYS.map((_, index) => signingKeyFromSeed(seedOf(index)));
const MEMBERS = KEYS.map(({ peer }) => peer);
const ELECTORATE = { members: MEMBERS, corruption: 1 };
const auditKeysOf = (peer: PeerId) => AUDIT_KEYS[MEMBERS.indexOf(peer)] as AuditKeys;

const ROUND_MS = 10_000;
/** A cheater that follows the protocol sends a quarter of this. */
const MAX_MESSAGES = 120;
const UNIX_SECONDS = 1.8e9;
/** Every log signs these sizes, one in each round. */
const SIZES = [3, 7];
const TRUNK = await withProofs(madeLog(7));
/** Shares its first two entries with the trunk. */
const BRANCH = await withProofs(madeLog(7, 2));

const SIGNERS: readonly Signer<WitnessMessage>[] = [
	(head: SignedHead, { peer }) => signHead({ ...auditKeysOf(peer), published: head.keys }, head).signature,
	(_, { peer }, message, to) => {
		const head = TRUNK.head("size" in message ? message.size : 0);
		return cosign(
			auditKeysOf(peer).witness,
			textOf({ keys: auditKeysOf(to).published, ...head }),
			UNIX_SECONDS,
		);
	},
];

/** @param forks whether the cheater shows the branch to the last member, and the trunk to the others */
function start(cheaters: readonly number[], forks: boolean): Run<WitnessMessage> {
	const simulation = new MachineSimulation<WitnessMessage, ProofTask, ProofTask, WitnessOutput>({
		seed: 1,
		encode: encodeCanonical,
		decode: decodeWitnessMessage,
		runTask: (task) => task,
	});
	const machines = new Map<PeerId, Witnessing>();
	const stateOf = (peer: PeerId) => (machines.get(peer) as Witnessing).state;
	const honest = MEMBERS.filter((_, index) => !cheaters.includes(index));
	const add = (peer: PeerId, records: readonly Uint8Array[]) => {
		const machine = new Witnessing({ keys: auditKeysOf(peer), records, unixMs: () => 1000 * UNIX_SECONDS });
		machine.membersChanged(ELECTORATE);
		machines.set(peer, machine);
		simulation.add(peer, {
			start: () => machine.start(),
			receive: (from, message, nowMs) => machine.receive(from, message, nowMs),
			expired: () => machine.expired(),
			completed: (id, task) => machine.completed(id, TRUNK.prove(task as ProofTask)),
		});
		for (const other of MEMBERS) simulation.perform(peer, machine.linked(other, true));
	};
	for (const peer of MEMBERS) add(peer, []);
	for (const [round, size] of SIZES.entries())
		simulation.at(1 + round * (ROUND_MS + 1000), () => {
			// Honest members restart too, so that they have to be challenged.
			if (round > 0) for (const peer of MEMBERS.slice(0, 2)) restart(peer, false);
			for (const [peer, machine] of machines) simulation.perform(peer, machine.checkpoint(TRUNK.head(size)));
		});
	const restart = (peer: PeerId, isBlank: boolean) => {
		simulation.crash(peer);
		add(peer, isBlank ? [] : [...simulation.durable(peer)]);
	};
	simulation.intercept((envelope) => {
		const { from, to, message } = envelope;
		if (!forks || honest.includes(from) || to !== MEMBERS.at(-1) || message.kind !== "submit")
			return undefined;
		const { size } = message.head;
		const proofs = BRANCH.prove({ from: message.proofs.map((proof) => proof.from), to: size });
		return [
			{ ...envelope, message: { ...message, head: signHead(auditKeysOf(from), BRANCH.head(size)), proofs } },
		];
	});
	// A cheater whose answer is refused is asked again at once. That exchange ends only when the cheater stops.
	let cheatersMessages = 0;
	simulation.intercept(({ from }) =>
		honest.includes(from) || ++cheatersMessages <= MAX_MESSAGES ? undefined : [],
	);
	return {
		simulation,
		members: MEMBERS,
		keys: KEYS,
		signers: SIGNERS,
		restart: (index, isBlank) => restart(MEMBERS[index] as PeerId, isBlank),
		run: () => simulation.run({ untilMs: (SIZES.length + MEMBERS.length) * ROUND_MS }),
		outcome(index) {
			const { witnessed, alarms } = stateOf(MEMBERS[index] as PeerId);
			return {
				state: witnessed?.head.size === SIZES.at(-1) ? "done" : "running",
				results: witnessed === undefined ? {} : { [`checkpoint of ${index}`]: witnessed },
				blamed: [...alarms.keys()],
			};
		},
		isTrue: (_, { head, cosignatures }: CosignedHead) =>
			isSame(head.root, TRUNK.head(head.size).root) &&
			new Set(cosignatures.map(({ keys }) => keys.member)).size >= requiredCosignatures(ELECTORATE) &&
			cosignatures.every(({ keys, signature }) => isSignedBy(witnessKeyOf(keys), textOf(head), signature)),
		violations: () =>
			MEMBERS.flatMap((log, index) => {
				const held = honest.flatMap((witness) => stateOf(witness).cosigned.get(log) ?? []);
				const isSplit = [...Map.groupBy(held, ({ size }) => size).values()].some(
					(heads) => new Set(heads.map(({ root }) => toHex(root))).size > 1,
				);
				const isNoticed = honest.every((witness) => stateOf(witness).alarms.has(log));
				return [
					...(isSplit && !isNoticed
						? [`log ${index} showed two roots, and not every witness has an alarm`]
						: []),
					...honest.flatMap((witness) => {
						const cosigned = simulation
							.durable(witness)
							.map(decodeWitnessRecord)
							.flatMap((record) =>
								record.kind === "cosigned" && record.head.keys.member === log ? [record.head] : [],
							);
						return isOneHistory(cosigned)
							? []
							: [`member ${MEMBERS.indexOf(witness)} cosigned two histories of log ${index}`];
					}),
				];
			}),
	};
}

/**
 * A first head may be anything. Later ones must extend it, which only roots of one real log can prove. An RFC 6962 root
 * does not fix the size of its tree, so a size may be off.
 */
function isOneHistory(heads: readonly SignedHead[]): boolean {
	const grows = heads.every(({ size }, at) => size > (heads[at - 1]?.size ?? 0));
	const isOf = (log: typeof TRUNK) =>
		heads.every(({ root }) => SIZES.some((size) => isSame(root, log.head(size).root)));
	return heads.length < 2 || (grows && [TRUNK, BRANCH].some(isOf));
}

export const target: Target<WitnessMessage> = {
	machines: ["audit/witnessing/witnessing.ts"],
	schemas: [witnessMessageSchema],
	unsigned: {
		"challenge.heads[].signature": "The receiver signed these heads.",
		"relay.heads[].signature": "A witness relays only the heads of other logs.",
	},
	deadlineMs: ROUND_MS,
	sampledRuns: 20,
	scenarios: [
		{
			name: "growing",
			coalitions: [[0], [2]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, false),
		},
		{ name: "forked", coalitions: [[0]], guarantees: "result", start: (cheaters) => start(cheaters, true) },
	],
};

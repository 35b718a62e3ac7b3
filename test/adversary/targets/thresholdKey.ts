/** The threshold key: made, renewed, reshared and repaired. Member 0 is the first leader of the epoch. */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import { areValuesOf } from "#crypto/threshold/dealing.ts";
import { GROUPS, PURPOSES } from "#crypto/threshold/keyset.ts";
import {
	type Dealing,
	type DealtValues,
	dealingHash,
	isDealingSigned,
	signValues,
} from "#protocols/threshold/dealing.ts";
import { type EpochRecord, epochSlot, unpackCommitments } from "#protocols/threshold/epoch.ts";
import { decodeKeyWriteAhead, type KeyMessage } from "#protocols/threshold/index.ts";
import { keyMessageSchema } from "#protocols/threshold/messages.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { cheatAsLeader, leaders, shifted } from "../../protocols/threshold/forgery.ts";
import { KeySimulation, withKey } from "../../protocols/threshold/keySimulation.ts";
import type { Run, Scenario, Target } from "../harness/target.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";

/** n = 4, f = 1, t = 2: the smallest federation that must finish whatever one member does. */
const TOLERANT = { members: 4, rules: { assumedCorruptFraction: 0.25 } };
const LIMIT_MS = 400_000;

interface Story {
	readonly federation: KeySimulation;
	/** The epoch of which every honest member is to have a share in the end. */
	readonly epoch: number;
	/** Sets the story off, once the sweep is in place. @param order the simulation's indices, in the sweep's order */
	begin?(order: readonly number[]): void;
	/** Whether people approve every repair that an honest member asks for. */
	readonly approves?: boolean;
	/** Whether a cheater may be repaired without approval, as one that missed a routine epoch. */
	readonly isRoutine?: boolean;
}

function runOf(
	{ federation, epoch, begin, approves, isRoutine }: Story,
	cheaters: readonly number[],
): Run<KeyMessage> {
	const { simulation, chain } = federation;
	const order = leaders(federation, epoch);
	const members = order.map((index) => federation.peer(index));
	const honest = order.filter((_, place) => !cheaters.includes(place));
	const isHonest = (peer: PeerId) => honest.some((index) => federation.peer(index) === peer);
	const hasShare = (index: number) => (federation.key(index)?.share?.epoch ?? 0) >= epoch;
	const epochsOf = (index: number) =>
		federation
			.disk(index)
			.map(decodeKeyWriteAhead)
			.filter((promise) => promise.kind === "epoch");
	return {
		simulation,
		members,
		keys: order.map((index) => federation.keys[index] as SigningKey),
		signers: [
			(dealing: Omit<Dealing, "signature">, key) => key.sign(dealingHash(chain.federationId, dealing)),
			({ dealing, index, values }: DealtValues, key) => signValues(key, dealing, index, values).signature,
			decisionSigner((message) => epochSlot(chain.federationId, message as never)),
		],
		restart(place, isBlank) {
			const index = order[place] as number;
			federation.crash(index);
			federation.add(index, isBlank ? [] : undefined);
		},
		run() {
			begin?.(order);
			const isDone = () => honest.every((index) => federation.running.includes(index) && hasShare(index));
			while (!isDone() && simulation.nowMs < LIMIT_MS) {
				federation.wait(1000);
				if (approves) for (const index of honest) federation.approve(index, federation.waitingAt(index));
			}
			// Late messages may still do harm.
			federation.wait(3000);
		},
		outcome(place) {
			const index = order[place] as number;
			const records = epochsOf(index).map(({ certified }) => certified.record);
			const keyOf = ({ commitments }: (typeof records)[number]) =>
				PURPOSES.map((purpose) => toHex(commitments[purpose].subarray(0, 32))).join();
			return {
				state: hasShare(index) ? "done" : "running",
				results: Object.fromEntries(records.map((record) => [`epoch ${record.plan.epoch}`, record])),
				publicKeys: records.map(keyOf),
				blamed: federation.machine(index).view.convicted.map(({ peer }) => peer),
			};
		},
		/** A new key is the sum of t signed dealings, of which one is honest. */
		isTrue(_, { plan, dealings, commitments }: EpochRecord, place) {
			if (plan.passesOn) return true;
			const stored = epochsOf(order[place] as number).flatMap((promise) => promise.dealings ?? []);
			const parts = dealings
				.flatMap(
					({ hash }) => stored.find((part) => equalBytes(hash, dealingHash(chain.federationId, part))) ?? [],
				)
				.filter((part) => isDealingSigned(chain.federationId, part));
			if (parts.length !== plan.threshold || !parts.some(({ dealer }) => isHonest(dealer))) return false;
			return PURPOSES.every((purpose) => {
				const constants = parts.map((part) => unpackCommitments(part.commitments)[purpose][0] as Uint8Array);
				return equalBytes(GROUPS[purpose].combine(constants), commitments[purpose].subarray(0, 32));
			});
		},
		violations: (traffic) => [
			...honest.flatMap((index) => {
				const { keyset, share } = federation.key(index) ?? {};
				const fits =
					keyset === undefined ||
					share === undefined ||
					areValuesOf(keyset.commitments, share.index, share.values);
				const { conflict } = federation.machine(index).view;
				return [
					...(fits ? [] : ["an honest member's share does not fit its key"]),
					...(conflict === undefined ? [] : [`an invalid epoch was certified: ${conflict.reason}`]),
				];
			}),
			...traffic
				.filter(({ from, to }) => isHonest(from) && !isHonest(to))
				.flatMap(
					(envelope) => leakOf(envelope, federation.chain.electorate.members, isRoutine === true) ?? [],
				),
		],
	};
}

/** What an honest member's message gives a cheater beyond its own values. */
function leakOf({ to, message }: Envelope<KeyMessage>, holders: readonly PeerId[], isRoutine: boolean) {
	if (message.kind === "dealing" && message.values !== undefined && holders[message.values.index - 1] !== to)
		return "a cheater was sent another holder's values";
	if (message.kind === "pieces" && !isRoutine) return "a cheater's share was repaired without approval";
	return undefined;
}

function scenario(
	name: string,
	guarantees: Scenario<KeyMessage>["guarantees"],
	coalitions: Scenario<KeyMessage>["coalitions"],
	story: (cheaters: readonly number[]) => Story,
): Scenario<KeyMessage> {
	return { name, guarantees, coalitions, start: (cheaters) => runOf(story(cheaters), cheaters) };
}

/** The first leader proposes commitments that fit the shares of t - 1 honest voters, and another public key. */
function replaceKey(
	federation: KeySimulation,
	epoch: number,
	order: readonly number[],
	cheaters: number,
): void {
	const { members } = federation.chain.electorate;
	const indices = order.slice(cheaters).map((index) => members.indexOf(federation.peer(index)) + 1);
	cheatAsLeader(federation, epoch, order.slice(0, cheaters), (record) =>
		shifted(record, indices.slice(0, record.plan.threshold - 1)),
	);
}

export const target: Target<KeyMessage> = {
	machines: ["threshold/thresholdKeys.ts"],
	schemas: [keyMessageSchema],
	unsigned: { "epoch.dealings[].signature": "honest dealers sign these, and a cheater only forwards them" },
	deadlineMs: 10_000,
	sampledRuns: 6,
	scenarios: [
		scenario("making", "result", [[0], [1]], () => {
			const federation = new KeySimulation(TOLERANT);
			return { federation, epoch: 1, isRoutine: true };
		}),
		scenario("renewal", "result", [[0], [1]], () => {
			const federation = withKey(TOLERANT);
			return {
				federation,
				epoch: 2,
				approves: true,
				begin: (order) => federation.refresh(order[3] as number),
			};
		}),
		scenario("resharing", "result", [[0], [1]], () => {
			const federation = withKey({ ...TOLERANT, joined: 3 });
			federation.join(3);
			return { federation, epoch: 2, isRoutine: true };
		}),
		// Member 3 has lost its disk, and catches up; at first, no piece arrives.
		scenario("repair", "result", [[0], [1]], () => {
			const federation = withKey(TOLERANT);
			const begin = (order: readonly number[]) => {
				federation.crash(order[3] as number);
				federation.add(order[3] as number, []);
				federation.simulation.intercept(({ message }, nowMs) =>
					message.kind === "piece" && nowMs < 6000 ? [] : undefined,
				);
			};
			return { federation, epoch: 1, approves: true, begin };
		}),
		// The cheater is a thief with a member's identity key, after a requested refresh.
		scenario("stolen-identity", "result", [[0]], () => {
			const federation = withKey(TOLERANT);
			const begin = ([thief = 0, asker = 0]: readonly number[]) => {
				federation.crash(thief);
				federation.refresh(asker);
				federation.run(2);
				federation.add(thief, []);
				// It asks for a repair although nobody permits one.
				federation.simulation.intercept((envelope) => {
					const { to, message } = envelope;
					const isRefusal = message.kind === "permit" && to === federation.peer(thief);
					return isRefusal ? [{ ...envelope, message: { ...message, isGranted: true } }] : undefined;
				});
			};
			return { federation, epoch: 2, begin };
		}),
		// The default charter of three: t - 1 = 1 cheater is more than f = 0, so only safety is guaranteed.
		scenario("chosen-first-key", "safety", [[0]], (cheaters) => {
			const federation = new KeySimulation({ members: 3 });
			return {
				federation,
				epoch: 1,
				isRoutine: true,
				begin: (order) => replaceKey(federation, 1, order, cheaters.length),
			};
		}),
		scenario("replaced-key", "safety", [[0]], (cheaters) => {
			const federation = withKey({ members: 3 });
			const begin = (order: readonly number[]) => {
				replaceKey(federation, 2, order, cheaters.length);
				federation.refresh(order[2] as number);
			};
			return { federation, epoch: 2, approves: true, begin };
		}),
		// Member 1 deals wrong values to its accomplice, which shows the proof around.
		scenario("wrong-values", "safety", [[0, 1]], () => {
			const federation = new KeySimulation({ members: 4 });
			const begin = ([victim = 0, dealer = 0]: readonly number[]) =>
				federation.simulation.intercept((envelope) => {
					const { from, to, message } = envelope;
					const isIts = from === federation.peer(dealer) && to === federation.peer(victim);
					if (!isIts || message.kind !== "dealing" || message.values === undefined) return undefined;
					const { dealing, index, values } = message.values;
					const key = federation.keys[dealer] as SigningKey;
					const wrong = signValues(key, dealing, index, { ...values, beacon: values.sealing });
					return [{ ...envelope, message: { ...message, values: wrong } }];
				});
			return { federation, epoch: 1, isRoutine: true, begin };
		}),
		// The member that asked restarts before anybody has heard of its request.
		scenario("refresh-and-restart", "result", [[0]], () => {
			const federation = withKey(TOLERANT);
			const begin = (order: readonly number[]) => {
				// A node that has just started waits for more members before it deals.
				federation.wait(500);
				federation.refresh(order[3] as number);
				federation.restart(order[3] as number);
			};
			return { federation, epoch: 2, approves: true, begin };
		}),
	],
};

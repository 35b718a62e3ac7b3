/** Member 0 is behind, and fetches a state of three parts. The training target covers certificates and whole states. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { type Checkpoint, checkpointAfter } from "#protocols/training/checkpoint.ts";
import {
	decodeTrainingMessage,
	encodeTrainingMessage,
	type TrainingMessage,
	trainingMessageSchema,
} from "#protocols/training/messages.ts";
import { STATE_PART_BYTES } from "#protocols/training/stateParts.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import type { Run, Scenario, Target } from "../harness/target.ts";
import { Member } from "./stateTransfer/member.ts";

/** Enough to ask each holder in turn, to check a lone offer and to fetch it. */
const BOUND_MS = 15_000;
const HASH = new Uint8Array(32);
const stateOf = (text: string) => new Uint8Array(Buffer.alloc(2 * STATE_PART_BYTES + 100, text));

function checkpointOf(round: number, state: Uint8Array): Checkpoint {
	const named = {
		jobId: "job",
		round,
		outcome: "released",
		attempt: 0,
		beacon: HASH,
		previous: HASH,
	} as const;
	return checkpointAfter({ ...named, survivors: [], metrics: {}, stateHash: sha256(state) }, state);
}

const BEHIND = checkpointOf(0, HASH);
const AHEAD = checkpointOf(1, stateOf("model"));
const RIVAL = checkpointOf(1, stateOf("rival"));
/** The true result with another state, so that its holder's offer and parts agree with each other. */
const FORGED = { ...AHEAD, state: RIVAL.state };

interface Setting {
	/** The heads of members 1 and up. */
	readonly holders: readonly Checkpoint[];
	/** The number of further members, which are offline. */
	readonly away?: number;
	readonly isCertified?: boolean;
	/** The heads that member 1 reports to member 0 in turn, faster than a transfer ends. */
	readonly claims?: readonly Checkpoint[];
}

function start({ holders, away = 0, isCertified = false, claims = [] }: Setting): Run<TrainingMessage> {
	const heads = [BEHIND, ...holders];
	const peers = keysForTests(heads.length + away).map(({ peer }) => peer);
	const electorate = { members: peers, corruption: Math.floor((peers.length - 1) / 3) };
	const simulation = new MachineSimulation<TrainingMessage, never, never, never>({
		seed: 1,
		latencyMs: [20, 40],
		encode: encodeTrainingMessage,
		decode: decodeTrainingMessage,
		runTask: (task) => task,
	});
	const members: Member[] = [];
	const add = (index: number) => {
		const member = new Member(peers[index]!, electorate, BEHIND, heads[index]!);
		if (isCertified) member.catchUp.prove({ round: AHEAD.round, hash: AHEAD.previous, proof: {} as never });
		members[index] = member;
		simulation.add(peers[index]!, member);
	};
	for (const index of heads.keys()) add(index);
	const claim = (turn: number) => {
		const { round, previous: from } = claims[turn % claims.length]!;
		simulation.inject({
			from: peers[1]!,
			to: peers[0]!,
			message: { kind: "status", round, from, asks: false },
		});
		simulation.at(simulation.nowMs + 30, () => claim(turn + 1));
	};
	if (claims.length > 0) claim(0);
	const headOf = (index: number) => members[index]!.chain.head;
	return {
		simulation,
		members: peers.slice(0, heads.length),
		restart(index) {
			simulation.crash(peers[index]!);
			add(index);
		},
		run: () => simulation.run({ untilMs: BOUND_MS, until: () => headOf(0) !== BEHIND }),
		outcome(index) {
			const head = headOf(index);
			if (head === BEHIND) return { state: "running", results: {} };
			return { state: "done", results: { [toHex(head.previous)]: head.last } };
		},
		isTrue(name, _, index) {
			const held = [AHEAD, RIVAL].find((one) => holders.includes(one) && toHex(one.previous) === name);
			return (
				held !== undefined &&
				Buffer.compare(held.state as Uint8Array, headOf(index).state as Uint8Array) === 0
			);
		},
	};
}

function scenario(name: string, coalitions: number[][], setting: Setting): Scenario<TrainingMessage> {
	return { name, coalitions, guarantees: "result", start: () => start(setting) };
}

const ELSEWHERE = "The training target sends it.";

export const target: Target<TrainingMessage> = {
	machines: ["training/recovery/recovery.ts"],
	schemas: [trainingMessageSchema],
	unsent: {
		result: "Only if results differ. It affects no decision, and resultComparison.test.ts sends false ones.",
		sum: ELSEWHERE,
		working: ELSEWHERE,
		certified: ELSEWHERE,
		state: ELSEWHERE,
	},
	anyOrder: true,
	deadlineMs: 2000,
	sampledRuns: 20,
	scenarios: [
		scenario("certified", [[0], [1]], { holders: [AHEAD, AHEAD, AHEAD], isCertified: true }),
		scenario("uncertified", [[1]], { holders: [AHEAD, AHEAD, AHEAD] }),
		scenario("one-honest-holder", [[1]], { holders: [AHEAD, AHEAD], away: 1, isCertified: true }),
		scenario("forged", [[1, 2]], { holders: [FORGED, FORGED, AHEAD], away: 3, isCertified: true }),
		// In these two, a result has f + 1 voices only with the cheater's.
		scenario("recanting", [[1]], { holders: [AHEAD, AHEAD], away: 1, claims: [AHEAD, BEHIND] }),
		scenario("changing-sides", [[1]], { holders: [AHEAD, AHEAD, RIVAL], claims: [AHEAD, RIVAL] }),
	],
};

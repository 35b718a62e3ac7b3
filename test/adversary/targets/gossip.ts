/** Gossip averaging, with a cheater among four neighbours and among two. */
import { toHex } from "#crypto/encoding/cbor.ts";
import {
	type GossipMessage,
	gossipMessageSchema,
	type ModelMessage,
	signedBytes,
} from "#protocols/gossip/messages.ts";
import { float32FromBytes } from "#src/learning/littleEndian.ts";
import { type GossipSettings, GossipSimulation, LENGTH } from "../../protocols/gossip/gossipSimulation.ts";
import type { Run, Target } from "../harness/target.ts";

const ROUNDS = 3;
const RADIUS = 0.5;

function start(settings: GossipSettings, cheaters: readonly number[]): Run<GossipMessage> {
	const gossip = new GossipSimulation({
		members: 5,
		rounds: ROUNDS,
		step: 0.5,
		noise: 0.01,
		radius: RADIUS,
		...settings,
	});
	const { simulation, peers } = gossip;
	const honest = [...peers.keys()].filter((index) => !cheaters.includes(index));
	const charged = (index: number) => gossip.charged.get(gossip.peer(index)) ?? [];
	const releasedBy = (index: number) => gossip.outputs(index, "released").map(({ round }) => round);
	return {
		simulation,
		members: peers,
		keys: gossip.keys,
		signers: [({ round, hash }: ModelMessage, key) => key.sign(signedBytes(gossip.options[0]!, round, hash))],
		restart(index, isBlank) {
			gossip.crash(index);
			gossip.restart(index, isBlank);
		},
		run: () => gossip.run(120_000, () => gossip.allDone(honest)),
		outcome: (index) => ({
			state: gossip.allDone([index]) ? "done" : "running",
			results: Object.fromEntries(
				gossip.outputs(index, "round").map(({ round, state }) => [`model ${round} of ${index}`, state]),
			),
		}),
		// Honest values stay within 1.01 of zero, and the neighbours together move one by the radius in a round.
		isTrue: (_, state: Uint8Array) =>
			state.length === 4 * LENGTH &&
			float32FromBytes(state).every((value) => Math.abs(value) <= 1 + ROUNDS * (0.01 + RADIUS)),
		opened: (traffic) =>
			traffic.flatMap(({ from, message }) =>
				message.kind === "model" && honest.includes(peers.indexOf(from))
					? [{ what: "model", of: `${peers.indexOf(from)}/${message.round}`, value: toHex(message.hash) }]
					: [],
			),
		refunded: () =>
			honest.flatMap((index) =>
				releasedBy(index).flatMap((round) => (charged(index).includes(round) ? [] : [`${index}/${round}`])),
			),
		violations: () =>
			honest.flatMap((index) => {
				const kept = gossip
					.outputs(index, "round")
					.flatMap(({ round, released }) => (released ? [round] : []));
				const dropped = charged(index).filter((round) => !kept.includes(round));
				return dropped.map((round) => `member ${index} dropped its paid model of round ${round}`);
			}),
	};
}

export const target: Target<GossipMessage> = {
	machines: ["gossip/job.ts"],
	schemas: [gossipMessageSchema],
	disclosure: { model: 1 },
	deadlineMs: 5000,
	sampledRuns: 40,
	scenarios: [
		{
			name: "complete",
			coalitions: [[0], [0, 1]],
			guarantees: "result",
			start: (cheaters) => start({ degree: 4 }, cheaters),
		},
		{
			name: "ring-with-slow-member",
			coalitions: [[0]],
			guarantees: "result",
			start: (cheaters) =>
				start(
					{
						degree: 2,
						taskMs: (index, { kind }) => (index > 0 && kind === "train" ? 800 * index : undefined),
					},
					cheaters,
				),
		},
	],
};

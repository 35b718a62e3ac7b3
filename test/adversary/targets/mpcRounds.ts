/** Two rounds under MPC, with the decision on a round that fails. */
import { z } from "zod";
import { decisionMessageSchema } from "#protocols/decision/index.ts";
import { type RoundMessage, roundsIn, standingIn } from "#protocols/mpc/index.ts";
import { mpcMessageSchema } from "#protocols/mpc/messages.ts";
import {
	FEDERATION,
	inputOf,
	JOB,
	MAX_INPUT,
	PHASE_TIMEOUT_MS,
	type RoundsSettings,
	RoundsSimulation,
} from "../../protocols/mpc/roundsSimulation.ts";
import type { Opening, Run, Target } from "../harness/target.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";

interface Applied {
	readonly round: number;
	readonly sum: number;
	readonly gone: readonly string[];
}

const counter = z.int().min(0).max(1_000_000);

function start(settings: RoundsSettings, cheaters: readonly number[]): Run<RoundMessage> {
	const rounds = new RoundsSimulation(settings);
	const { simulation, peers, keys } = rounds;
	const honest = [...peers.keys()].filter((index) => !cheaters.includes(index));
	const slotOf = ({ trial }: RoundMessage) => ({
		scope: FEDERATION,
		subject: "computation",
		instance: `${JOB}/${trial}`,
	});
	/** A member that has stored shares of a result reports whom it waits for, and by design waits without a deadline. */
	const waitsWithShares = (index: number) => {
		const { applied, written } = roundsIn(simulation.durable(rounds.peer(index)));
		const { stored, complete } = standingIn(written(applied.length).records);
		const last = simulation.outputs(rounds.peer(index)).at(-1);
		return last?.kind === "waits" && last.missing.length > 0 && (stored !== undefined || complete.length > 0);
	};
	return {
		simulation,
		members: peers,
		keys,
		signers: [decisionSigner(slotOf)],
		restart: (index, isBlank) => rounds.restart(index, isBlank),
		run: () => rounds.run(honest),
		outcome(index) {
			const applied = rounds.outputs(index, "round").map(({ applied: { round }, gone }): Applied => {
				return { round, sum: rounds.sums[index]?.[round] as number, gone: gone.map(({ peer }) => peer) };
			});
			const isDone = rounds.outputs(index, "done").length > 0;
			return {
				state: isDone ? "done" : rounds.isOver(index) || waitsWithShares(index) ? "failed" : "running",
				results: Object.fromEntries(applied.map((one) => [`round ${one.round}`, one])),
				blamed: [
					...rounds.outputs(index, "failed").flatMap(({ gone }) => gone?.peer ?? []),
					...rounds.outputs(index, "again").map(({ because }) => because),
				],
			};
		},
		// A cheater that takes part may choose any input within the range.
		isTrue(_, { round, sum, gone }: Applied) {
			const rest = honest.reduce((left, index) => left - inputOf(index, round), sum);
			const cheating = cheaters.filter((index) => !gone.includes(rounds.peer(index)));
			return rest >= 0 && rest <= MAX_INPUT * cheating.length;
		},
		opened: (traffic) => [
			...rounds.shared
				.filter(({ index }) => honest.includes(index))
				.map(({ index, round, session }) => ({ what: "attempt", of: `${index}/${round}`, value: session })),
			...traffic.flatMap(({ from, message: sent }): Opening[] =>
				"message" in sent && sent.message.kind === "outputs" && honest.includes(peers.indexOf(from))
					? [{ what: "result", of: `round ${sent.round}`, value: `trial ${sent.trial}` }]
					: [],
			),
		],
	};
}

export const target: Target<RoundMessage> = {
	machines: ["mpc/rounds/rounds.ts"],
	// The messages as they are after decoding.
	schemas: [
		z.object({ round: counter, trial: counter, message: mpcMessageSchema }),
		z.object({ trial: counter, decision: decisionMessageSchema }),
	],
	stepOf(sent) {
		if (!("message" in sent)) return undefined;
		const { message, round } = sent;
		// The first round stands for all, except where a round ends.
		return message.kind === "turn" ? `turn-${message.turn}` : `${message.kind}-${round}`;
	},
	// Attempts with inputs: four in each of the round's first computation and its three repetitions, and one without
	// the cheater.
	disclosure: { result: 1, attempt: 17 },
	deadlineMs: PHASE_TIMEOUT_MS,
	sampledRuns: 20,
	scenarios: [
		{
			name: "four",
			coalitions: [[0]],
			guarantees: "end",
			start: (cheaters) => start({ participants: 4 }, cheaters),
		},
		{
			name: "committee",
			coalitions: [[0], [4]],
			guarantees: "end",
			start: (cheaters) => start({ participants: 5, computing: 4 }, cheaters),
		},
		{
			name: "invalid-input",
			coalitions: [[1]],
			guarantees: "end",
			start: (cheaters) =>
				start({ participants: 4, sharesNoBit: (index) => cheaters.includes(index) }, cheaters),
		},
	],
};

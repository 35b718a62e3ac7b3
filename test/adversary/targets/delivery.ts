/**
 * A whole job delivers its result to a recipient, which is the last member. Cheaters deviate only in the messages to
 * and from the recipient, so the job itself ends even if a single participant is honest.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { type TrainingMessage, trainingMessageSchema } from "#protocols/training/messages.ts";
import { ASK_MS } from "#protocols/training/recovery/catchUp.ts";
import type { Interceptor } from "#testnet/simulate/machines.ts";
import type { JobSimulationOptions } from "../../protocols/training/jobSimulation.ts";
import { isSame } from "../harness/changes.ts";
import type { Network, Outcome, Run, Scenario, Target } from "../harness/target.ts";
import { DeliveredJob, RECIPIENT } from "./delivery/deliveredJob.ts";
import {
	follow,
	forgeResult,
	joinLate,
	pry,
	restartRecipient,
	type Script,
	swapState,
} from "./delivery/scripts.ts";
import { networkView } from "./shared/networkView.ts";

/** Enough for the recipient to ask each participant in turn at its longest pause, for the result and for the state. */
const BOUND_MS = 150_000;
/** Late and repeated messages still arrive, and a cheating recipient may still ask. */
const AFTERWARDS_MS = 3000;
const THREE = { members: 3, corruption: 1, minimumSurvivors: 3 };

interface Setting {
	readonly script: Script;
	readonly job?: JobSimulationOptions;
	readonly isLarge?: boolean;
}

/** Hides the messages between participants from the sweep. */
function viewDelivery(delivered: DeliveredJob): Network<TrainingMessage> {
	const { simulation } = delivered.job;
	const keep = (message: TrainingMessage) => message;
	return Object.assign(networkView(simulation, keep, keep), {
		intercept: (interceptor: Interceptor<TrainingMessage>) =>
			simulation.intercept((envelope, nowMs) =>
				delivered.isInternal(envelope) ? undefined : interceptor(envelope, nowMs),
			),
	});
}

function readOutcome({ job, receiver }: DeliveredJob, peer: string): Outcome {
	const outputs = job.simulation.outputs(peer);
	const contents = outputs.flatMap((output) => (output.kind === "round" ? [output.content] : []));
	const results: Record<string, unknown> = {};
	// The recipient adopts its last result before it reports it.
	if (peer === RECIPIENT && receiver?.lastRound !== undefined) contents.push(receiver.lastRound);
	for (const content of contents) results[`round ${content.round}`] ??= content;
	if (peer === RECIPIENT && receiver?.state !== undefined) results.state = toHex(sha256(receiver.state));

	const isDone = outputs.some(({ kind }) => kind === "done") && (peer !== RECIPIENT || "state" in results);
	return { state: isDone ? "done" : "running", results };
}

function start(setting: Setting, cheaters: readonly number[]): Run<TrainingMessage> {
	const delivered = new DeliveredJob(setting.job ?? THREE, setting.isLarge ?? false);
	const { job } = delivered;
	const members = [...job.peers, RECIPIENT];
	const isRecipientHonest = !cheaters.includes(job.peers.length);
	setting.script(delivered, cheaters);

	const hasEnded = () =>
		job.running.every((index) => job.job(index).done) &&
		(!isRecipientHonest || delivered.receiver?.state !== undefined);
	return {
		simulation: viewDelivery(delivered),
		members,
		// A participant's restart would disturb the rounds, which other targets cover.
		...(!isRecipientHonest && {
			restart: (_: number, isBlank: boolean) => delivered.startRecipient(isBlank),
		}),
		run() {
			job.run(BOUND_MS, hasEnded);
			job.run(job.simulation.nowMs + AFTERWARDS_MS, () => false);
		},
		outcome: (index) => readOutcome(delivered, members[index]!),
		isTrue(name, result) {
			if (name === "state") return result === toHex(sha256(delivered.computeFinalState()));
			// Nothing that the recipient sends may void a round.
			return job.results().some((one) => one.outcome === "released" && isSame(one, result));
		},
		violations: () => delivered.listViolations(),
	};
}

function scenario(name: string, coalitions: number[][], setting: Setting): Scenario<TrainingMessage> {
	return { name, coalitions, guarantees: "result", start: (cheaters) => start(setting, cheaters) };
}

const INTERNAL = "Only between participants. The training target covers those messages.";

export const target: Target<TrainingMessage> = {
	machines: ["training/delivery/receiver.ts", "training/delivery/sender.ts"],
	schemas: [trainingMessageSchema],
	unsent: { sum: INTERNAL, working: INTERNAL, result: INTERNAL },
	anyOrder: true,
	deadlineMs: ASK_MS,
	sampledRuns: 14,
	scenarios: [
		scenario("one-honest", [[0, 1]], { script: follow }),
		scenario("in-parts", [[0], [1, 2]], { script: follow, isLarge: true }),
		scenario("restart", [[1, 2]], { script: restartRecipient }),
		scenario("joined", [[0]], { script: joinLate, job: { ...THREE, members: 4, beginners: [0, 1, 2] } }),
		scenario("forged", [[0, 1]], { script: forgeResult }),
		scenario("swapped", [[0, 1]], { script: swapState }),
		scenario("prying", [[3]], { script: pry }),
		scenario("prying-in-parts", [[3]], { script: pry, isLarge: true }),
	],
};

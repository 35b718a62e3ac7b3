/** Jobs in which honest members restart or miss messages. The sweep restarts few of them, and only they are traced. */
import type { TrainingMessage } from "#protocols/training/index.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { JobSimulation, type JobSimulationOptions } from "../../protocols/training/jobSimulation.ts";
import type { Trace } from "./model.ts";
import { Recorder } from "./recorder.ts";
import { collectTraces } from "./traces.ts";

const BOUND_MS = 60_000;
/** The simulation gives a sum up after ten seconds. */
const AFTER_VOID_MS = 12_000;

export interface Scene {
	readonly name: string;
	readonly job?: JobSimulationOptions;
	script?(job: JobSimulation, roles: { readonly leader: number; readonly follower: number }): void;
}

/** Runs a full and a fast round among four honest members. */
export async function traceScene({ name, job: options, script }: Scene): Promise<Trace[]> {
	const job = new JobSimulation({ members: 4, corruption: 1, rounds: 2, fast: true, ...options });
	const recorder = new Recorder(job, []);
	script?.(job, { leader: job.coordinator, follower: (job.coordinator + 1) % job.peers.length });
	job.run(BOUND_MS);
	return await collectTraces(name, recorder);
}

export const UNDISTURBED: Scene = { name: "undisturbed" };

/** A member restarts right after the follower has sent its first message of this kind in the round. */
export function restartAfter(
	kind: string,
	round: number,
	role: "leader" | "follower",
	fixedSet = false,
): Scene {
	return {
		name: `the ${role} restarts after ${kind} in round ${round}${fixedSet ? " of a fixed set" : ""}`,
		job: { configure: (options) => ({ ...options, fixedSet }) },
		script(job, roles) {
			const restart = () => {
				job.crash(roles[role]);
				job.restart(roles[role]);
			};
			job.onSend(kind, restart, { from: roles.follower, round });
		},
	};
}

export const FALLBACK: Scene = {
	name: "a fast input is lost",
	script: (job, { follower }) => job.rewriteFast(follower, "input", () => null),
};

/** Iteration 0 is skipped, and its sum is decided nevertheless. */
export const LATE_NOTARIZATION: Scene = {
	name: "a notarization arrives after the skip certificate",
	job: { rounds: 1 },
	script(job, { leader }) {
		const delayed: Envelope<TrainingMessage>[] = [];
		let isSkipped = false;
		job.simulation.intercept((envelope) => {
			if (isSkipped) return undefined;
			// Repeated votes would let the next leader notarize the sum itself.
			if (envelope.from !== job.peer(leader))
				return delayed.length > 0 && job.kind(envelope.message) === "vote" ? [] : undefined;
			if (delayed.length === 0 && job.kind(envelope.message) !== "notarized") return undefined;
			delayed.push(envelope);
			return [];
		});
		job.onSend("skipped", () => {
			isSkipped = true;
			for (const envelope of delayed) job.simulation.inject(envelope);
		});
	},
};

/** The follower begins round 1 twice. */
export const LATE_RESULT: Scene = {
	name: "a member gets the result of a round that it has voided",
	job: { minimumSurvivors: 4 },
	script: (job, { follower }) =>
		job.simulation.intercept(({ to, message }, nowMs) => {
			const hasResult = /^(opening|reveal|shareReply|state)$/.test(job.kind(message));
			return hasResult && to === job.peer(follower) && nowMs < AFTER_VOID_MS ? [] : undefined;
		}),
};

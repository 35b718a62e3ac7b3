/** Plans each generation of a job's start: the first, and one more whenever members join. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobAgreement, JobStart } from "#protocols/agreement/index.ts";
import { type Charter, corruptionOf } from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { MAX_MESSAGE_BYTES } from "../../network/port.ts";
import { largestDeclared } from "../admission/declaredSize.ts";
import type { Planner } from "../admission/judgement.ts";
import { organizationsOf, participationOf } from "../admission/selection.ts";
import type { Generation, Run, RunSurroundings } from "../runs/run.ts";

export interface GenerationsOptions {
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	readonly agreement: Pick<JobAgreement, "startedByOldRelease">;
	readonly plan: Planner;
	readonly log: RunSurroundings["log"];
}

export class Generations {
	readonly #options: GenerationsOptions;
	/** The job's starts, by generation. */
	readonly starts: JobStart[];
	/** The same starts, each with its plan. */
	#planned: readonly Generation[] = [];

	constructor(options: GenerationsOptions, starts: JobStart[]) {
		this.#options = options;
		this.starts = starts;
	}

	/** Returns the generation that a run is in, or the first. Undefined until it is planned. */
	find(run: Run | undefined): Generation | undefined {
		return this.#planned[run?.generation ?? 0];
	}

	/** Plans all starts for a new run. @throws AlthingError if the first cannot be planned */
	async planAll(): Promise<{ first: Generation; later: Generation[] }> {
		const [start, ...laterStarts] = this.starts as [JobStart, ...JobStart[]];
		const first = await this.#plan(start);
		const later = await this.#planAsFarAsPossible(laterStarts);
		this.#planned = [first, ...later];
		return { first, later };
	}

	/** Admits new generations to the run that `currentRun` returns. */
	async admitJoined(currentRun: () => Run | undefined): Promise<void> {
		const run = currentRun();
		const joined = this.starts.slice(this.#planned.length);
		if (run?.admit === undefined || joined.length === 0) return;
		const before = this.#planned;
		const planned = await this.#planAsFarAsPossible(joined);
		// During planning, the run restarted or another call admitted these generations.
		if (currentRun() !== run || this.#planned !== before) return;
		this.#planned = [...before, ...planned];
		for (const generation of planned) run.admit(generation);
	}

	/**
	 * Returns the largest payload that a peer may send: the largest message in the plans of its generations,
	 * plus room for framing. It is 0 for a peer that is not a participant.
	 */
	findPayloadLimit(peer: PeerId): number {
		const own = this.#planned.filter(({ participants }) => participants.includes(peer));
		return Math.max(0, ...own.map(({ plan }) => plan.messageBytes + MAX_MESSAGE_BYTES));
	}

	async #plan(start: JobStart): Promise<Generation> {
		const { spec, charter, agreement, plan } = this.#options;
		const participants = start.participants.map(({ response }) => response.peer);
		// A stored job of release 0.1 is shown with the noise that it had, which ignored that a member knows its own share.
		const hasOldNoise = agreement.startedByOldRelease && corruptionOf(charter) === 0;
		const participation = {
			...participationOf(spec, charter, participants.length),
			...largestDeclared(spec, start),
			...organizationsOf(spec, participants),
			...(hasOldNoise && { uncoveredOwnShare: true as const }),
		};
		return { start, participants, participation, plan: await plan(spec, participation) };
	}

	/**
	 * Plans generations in order until one fails. The job continues without the rest. Planning is
	 * deterministic, so every node reaches the same conclusion.
	 */
	async #planAsFarAsPossible(starts: readonly JobStart[]): Promise<Generation[]> {
		const planned: Generation[] = [];
		try {
			for (const start of starts) planned.push(await this.#plan(start));
		} catch (error) {
			this.#options.log.warn({ err: error }, "could not plan the job for all members that joined it");
		}
		return planned;
	}
}

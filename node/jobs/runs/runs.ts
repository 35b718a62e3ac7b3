/** The registry of run kinds. */
import { AlthingError } from "#crypto/error.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { LocalWork } from "../tasks/localWork.ts";
import { encryptedRuns } from "./mpc/encryptedRun.ts";
import { programRuns } from "./mpc/programRun.ts";
import { ALIGNMENT, aligned } from "./psi/alignedRun.ts";
import { multiPartyPsiRuns } from "./psi/multiPartyPsiRun.ts";
import { psiRuns } from "./psi/psiRun.ts";
import type { RunKind } from "./run.ts";
import { centralRuns } from "./training/centralRun.ts";
import { gossipRuns } from "./training/gossipRun.ts";
import { sharedTrainingRuns } from "./training/sharedTrainingRun.ts";
import { trainingRuns } from "./training/trainingRun.ts";

/** The run kinds for federation jobs and for single-organization jobs. */
const KINDS: Readonly<Record<JobsOf, readonly ((site: LocalWork) => RunKind)[]>> = {
	federation: [
		(site) => aligned(trainingRuns(site), site),
		sharedTrainingRuns,
		gossipRuns,
		(site) => aligned(programRuns(site), site),
		(site) => aligned(encryptedRuns(site), site),
		psiRuns,
		multiPartyPsiRuns,
	],
	organization: [centralRuns],
};
export type JobsOf = "federation" | "organization";

/** The run kinds of one node. */
export class Runs {
	readonly #kinds: readonly RunKind[];

	constructor(site: LocalWork, of: JobsOf) {
		this.#kinds = KINDS[of].map((kind) => kind(site));
	}

	/** The prefixes of journal record kinds. A job id follows each. */
	get prefixes(): readonly string[] {
		return this.#kinds.map(({ name }) => `${name}/`);
	}

	/** The prefixes of network channels. A job id follows each. */
	get channels(): readonly string[] {
		return [...this.prefixes, `${ALIGNMENT.name}/`];
	}

	of(spec: ResolvedSpecification): RunKind {
		const { run } = traitsOf(spec);
		const kind = this.#kinds.find(({ name }) => name === run);
		if (kind !== undefined) return kind;
		throw new AlthingError(
			"job.no_run",
			`technique ${spec.technique} requires the run ${run}, which is not listed in runs.ts`,
		);
	}

	/** Returns the run kind and job that a journal record kind belongs to, if any. */
	writing(journalKind: string): { readonly kind: RunKind; readonly jobId: string } | undefined {
		const [name, jobId] = journalKind.split("/");
		const kind = this.#kinds.find((known) => known.name === name);
		return kind === undefined || jobId === undefined ? undefined : { kind, jobId };
	}

	/** Releases the memory of an ended job. */
	async forget(jobId: string): Promise<void> {
		await Promise.all(this.#kinds.map((kind) => kind.forget(jobId)));
	}
}

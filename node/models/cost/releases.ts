/** Reads the measurements and tunings that this node has recorded. Any of them may have gone into a model. */
import { z } from "zod";
import type { Store } from "../../store/index.ts";

export type ReleaseStore = Pick<Store, "jobs" | "mechanismExecutions">;

interface RecordedRelease {
	/** The ID under which the ledger has its charges. */
	readonly id: string;
	readonly dataset: string;
	/** ISO time, by this node's clock. */
	readonly at: string;
	readonly epsilon: number;
	readonly delta: number;
	readonly unit: string;
}

/** The measurement of one organization's file. */
export interface FileMeasurement extends RecordedRelease {
	/** False for those of releases up to 0.5.0, whose schemas show whether any label is missing. */
	readonly hidesMissingLabels: boolean;
}

/** A federated query of the kind that measures the members' files. */
export interface ColumnsQuery extends Omit<RecordedRelease, "at"> {
	readonly sitesPerPerson: number;
	readonly isCompleted: boolean;
}

/** A tuning whose choice has been revealed. */
export interface Tuning extends RecordedRelease {
	readonly chosen: Readonly<Record<string, unknown>>;
	readonly candidates: readonly Readonly<Record<string, unknown>>[];
}

export interface Releases {
	readonly measurements: readonly FileMeasurement[];
	readonly columnsQueries: readonly ColumnsQuery[];
	readonly tunings: readonly Tuning[];
	readonly federatedTrainings: readonly { readonly id: string; readonly dataset: string }[];
}

const settings = z.record(z.string(), z.unknown());
const tuningParameters = z.object({
	candidates: z.array(settings).default([]),
	outcome: z.object({ chosen: z.object({ settings }) }),
	hiddenUntil: z.string().optional(),
});
const queryPrivacy = z.object({
	epsilon: z.number(),
	delta: z.number(),
	unit: z.string().default("record"),
	sitesPerPerson: z.number().default(1),
});

export async function readReleases(store: ReleaseStore): Promise<Releases> {
	const measurements = (await readExecutions(store, "schema-")).map(({ parameters, ...release }) => ({
		...release,
		hidesMissingLabels: parameters.hidesMissingLabels === true,
	}));

	const tunings = (await readExecutions(store, "tuning-")).flatMap(({ parameters, ...release }) => {
		const { candidates = [], outcome, hiddenUntil } = tuningParameters.safeParse(parameters).data ?? {};
		// A cost that named a tuning early would show its choice, and when its trials ended.
		const isHidden = hiddenUntil !== undefined && Date.parse(hiddenUntil) > Date.now();
		return outcome === undefined || isHidden
			? []
			: { ...release, candidates, chosen: outcome.chosen.settings };
	});

	const jobs = (await store.jobs.list()).map((job) => ({ ...job, dataset: String(job.dataSet.set) }));
	const columnsQueries = jobs.flatMap(
		({ id, dataset, technique, modelConfig, privacyParameters, status }) => {
			if (technique !== "query" || modelConfig.kind !== "columns") return [];
			const privacy = queryPrivacy.safeParse(privacyParameters).data;
			return privacy === undefined ? [] : { id, dataset, ...privacy, isCompleted: status === "completed" };
		},
	);
	const federatedTrainings = jobs
		.filter(({ technique }) => technique === "federated_learning")
		.map(({ id, dataset }) => ({ id, dataset }));
	return { measurements, columnsQueries, tunings, federatedTrainings };
}

/** A local release has one execution for each partition, and both state its whole cost. */
async function readExecutions({ mechanismExecutions }: ReleaseStore, prefix: string) {
	const entries = await Array.fromAsync(mechanismExecutions.entries(prefix));
	return entries
		.filter(([key]) => key.endsWith("/train"))
		.map(([key, { budgetId, executedAt, epsilonConsumed, deltaConsumed, parameters }]) => ({
			id: key.slice(0, key.lastIndexOf("/")),
			dataset: budgetId,
			at: executedAt,
			epsilon: epsilonConsumed,
			delta: deltaConsumed,
			unit: String(parameters.privacyUnit ?? "record"),
			parameters,
		}));
}

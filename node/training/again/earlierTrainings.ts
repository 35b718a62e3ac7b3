/** Remembers what each default training was asked for, so that `althing train --again` can repeat it without its flags. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { type StartedTraining, type TrainPlanRequest, trainPlanRequest } from "../../api/jobs/trainings.ts";
import { type Collection, defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";
import type { JointParts } from "../runs/parts.ts";
import type { JointRun } from "../runs/runs.ts";

const trainingSchema = z.strictObject({
	startedAt: z.string(),
	choices: trainPlanRequest,
	/** Whether only other members had the dataset. Any other training is forgotten with its dataset. */
	isOfOthers: z.literal(true).optional(),
});
type Training = z.infer<typeof trainingSchema>;

interface TrainingKind {
	readonly federation?: boolean | undefined;
	readonly exact?: boolean | undefined;
}

/** By `DATASET/NAME`. Only the latest training of each name is kept. */
const EARLIER_TRAININGS = defineCollection("earlier-trainings", trainingSchema, "keep");

export class EarlierTrainings {
	readonly #stored: Collection<Training>;
	readonly #parts: Pick<JointParts, "runs" | "datasets">;

	constructor(store: Pick<Store, "collection">, parts: Pick<JointParts, "runs" | "datasets">) {
		this.#stored = store.collection(EARLIER_TRAININGS);
		this.#parts = parts;
	}

	async record(
		request: Omit<TrainPlanRequest, "data">,
		{ dataset: data, plan }: StartedTraining,
	): Promise<void> {
		const name = request.name ?? String(plan.job.name ?? data);
		// A training on a file measures this number unless it is given.
		const { rowsPerPerson } = (plan.job.privacy ?? {}) as Pick<TrainPlanRequest, "rowsPerPerson">;
		const given = { ...request, data, name, rowsPerPerson: request.rowsPerPerson ?? rowsPerPerson };
		// This drops a file's keys, and the undefined values, which the store does not take.
		const choices = trainPlanRequest.strip().parse(JSON.parse(JSON.stringify(given)));
		await this.#stored.put(`${data}/${name}`, {
			startedAt: new Date().toISOString(),
			choices,
			...(this.#parts.datasets.get(data) === undefined && { isOfOthers: true as const }),
		});
	}

	/**
	 * Returns the choices of the latest training with this name, or else of the latest on this dataset.
	 * @throws AlthingError `train.not_found`
	 */
	async find(name: string): Promise<TrainPlanRequest> {
		const { datasets } = this.#parts;
		const all = await this.#listLatestFirst();
		const found = all.find((one) => one.name === name) ?? all.find((one) => one.data === name);
		if (found !== undefined) return found;

		const known = [...new Set(all.map((one) => one.name ?? one.data))];
		const advice =
			datasets.get(name) === undefined
				? `It knows ${known.length === 0 ? "none" : shortList(known)}.`
				: `Add any new records with \`althing data extend ${name} FILE\`, and then train once with \`althing train --data ${name}\` and the flags that you need.`;
		throw new AlthingError(
			"train.not_found",
			`This node has not started a training named ${name} that it can repeat. ${advice}`,
			{ name },
		);
	}

	/**
	 * Returns the name of a job for which none was given. Commands read a name as the newest job that has it, so it gets a
	 * suffix if a user gave `usual` to a training of another kind or dataset.
	 * @param wanted without `data` for a proposal, whose dataset is new
	 */
	async chooseDefaultName(
		usual: string,
		wanted: TrainingKind & { readonly data?: string | undefined },
	): Promise<string> {
		const { runs } = this.#parts;
		// A proposal's dataset has the name of its job only if that name was given.
		const proposed = runs
			.all()
			.filter((run) => run.name === run.dataset && !run.isValidation)
			.map(({ name, isExact }) => ({ name, data: name, federation: true, exact: isExact }));
		const named = (await this.#listLatestFirst()).filter(
			({ name, data }) => name !== data && name !== runs.get(data)?.name,
		);
		const others = [...proposed, ...named].filter(
			(one) => one.data !== wanted.data || describeDifference(wanted, one) !== undefined,
		);

		const namesake = others.find(({ name }) => name === usual);
		if (namesake === undefined) return usual;
		const base = `${usual.slice(0, 48)}-${describeDifference(wanted, namesake) ?? "new"}`;
		for (let number = 1; ; number++) {
			const name = number === 1 ? base : `${base}-${number}`;
			if (!others.some((one) => one.name === name)) return name;
		}
	}

	/** Returns the choices of the latest training that this node has started on a dataset. */
	async findLatestOn(dataset: string): Promise<TrainPlanRequest | undefined> {
		return (await this.#listLatestFirst()).find(({ data }) => data === dataset);
	}

	async #listLatestFirst(): Promise<TrainPlanRequest[]> {
		const { runs, datasets } = this.#parts;
		const proposed = runs.all().flatMap((run): Training | [] => {
			const choices = restateProposal(run, datasets.get(run.dataset)?.description);
			return choices ? { startedAt: datasets.get(run.dataset)?.addedAt ?? "", choices } : [];
		});
		return [...proposed, ...(await this.#stored.list())]
			.filter(({ choices, isOfOthers }) => isOfOthers || datasets.get(choices.data) !== undefined)
			.sort((one, other) => other.startedAt.localeCompare(one.startedAt))
			.map(({ choices }) => choices);
	}
}

/** Returns the word that distinguishes a training from another, or undefined if they are of the same kind. */
function describeDifference(one: TrainingKind, other: TrainingKind): string | undefined {
	if (Boolean(one.federation) !== Boolean(other.federation)) return one.federation ? "federated" : "local";
	if (Boolean(one.exact) !== Boolean(other.exact)) return one.exact ? "exact" : "private";
	return undefined;
}

/** A run that this node has proposed on the members' files holds its own choices, also if version 0.4.0 stored it. */
function restateProposal(
	{ dataset, name, proposal, training, isExact }: JointRun,
	schema: DatasetSchema | undefined,
): TrainPlanRequest | undefined {
	if (proposal === undefined || training === undefined) return undefined;
	const { waitFor, isWaitForChosen } = proposal;
	const { label, event, delta, ...choices } = proposal.choices;
	// The proposal has listed its event as the second of two classes.
	const column = schema && columnsOf(schema.features).find((one) => one.name === label);
	const second = column?.kind === "category" && column.values.length === 2 && { event: column.values[1] };
	return {
		...{ ...choices, data: dataset, name, federation: true },
		// Version 0.4.0 did not store whether it was chosen, but no default is a list.
		...((isWaitForChosen || Array.isArray(waitFor)) && { waitFor }),
		...(event === undefined ? { label, ...second } : { time: label, event }),
		...(isExact ? { exact: true } : { delta }),
	};
}

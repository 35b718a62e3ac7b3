/** The steps of a training on one local file (central DP), up to the submission of its job. */
import { AlthingError } from "../../crypto/error.ts";
import { normalText } from "../../src/data/features/text.ts";
import { DEFAULT_DELTA, planView } from "../../src/techniques/training/job/openTraining.ts";
import { modelChoices } from "../../src/techniques/training/job/plannedJob.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import type { JsonObject } from "../api/common.ts";
import type { StartedTraining, TrainStartRequest } from "../api/jobs/trainings.ts";
import type { FileTraining } from "../models/cost/fileTrainings.ts";
import { balanceOf } from "./balance.ts";
import { medianRows, noisySize } from "./measure/countQuery.ts";
import type { TrainOptions } from "./options.ts";
import { prepare } from "./read/readFile.ts";
import { check, type Prepared, paying, type Run } from "./run.ts";
import { type Counted, requestOf, trainingJob } from "./train/trainingJob.ts";

export type FileRequest = TrainStartRequest & {
	readonly file: NonNullable<TrainStartRequest["file"]>;
	readonly label: string;
	readonly epsilon: number;
};

interface FileCaller extends Pick<Run, "client" | "show" | "spent"> {
	/** Stores the training's terms, from which the node works out its model's cost. */
	record(training: FileTraining): Promise<unknown>;
}

/**
 * Registers the file unless it is registered, and submits its job. It reads the file and plans, so run it on a worker thread.
 * @throws AlthingError `train.*`, `data.*` and the node's refusals
 */
export async function startOnFile(
	request: FileRequest,
	{ record, ...caller }: FileCaller,
): Promise<StartedTraining> {
	const run: Run = { ...caller, path: request.file.path, options: optionsOf(request), warnings: [] };
	const { client, options, spent, warnings } = run;
	const prepared = await prepare(run, request.file);
	const { dataset, schema } = prepared;

	const size = await noisySize(run, prepared);
	const rowsPerPerson = options.rowsPerPerson ?? (await medianRows(run, prepared));
	const counted = {
		rowsPerPerson,
		...(size !== undefined && { countedRows: (1 - HELD_OUT_FRACTION) * size }),
	};
	const { planned, spec } = await acceptedJob(run, prepared, counted);

	const { sizeEpsilon, medianEpsilon } = prepared.shares;
	const terms = { epsilon: options.epsilon, delta: options.delta, sizeEpsilon, medianEpsilon };
	await record({ dataset, description: String(spec.description), terms });

	const { epsilon: epsilonBefore } = await balanceOf(client, dataset);
	// A job that stands alone has the training's whole epsilon as its part.
	const epsilon = spent.description + spent.size === 0 ? options.epsilon : planned.cost.jobEpsilon;
	const { id: job } = await paying(run, { part: "training", epsilon }, () =>
		client.call("job.submit", { spec }),
	);

	const view = planView(planned, spec, (await client.call("job.show", { job })).spec);
	const plan = { ...view, schema: schema as unknown as JsonObject, warnings: [...new Set(warnings)] };
	return { job, dataset, plan, epsilonBefore, cohortSize: schema.derivation && size };
}

function optionsOf({ file, delta = DEFAULT_DELTA, format = "onnx", ...wanted }: FileRequest): TrainOptions {
	const {
		schema,
		schemaName = "that was given",
		mapping,
		mappingName = "mapping",
		person,
		...declared
	} = file;
	return {
		...wanted,
		...declared,
		delta,
		format,
		person: person && normalText(person),
		description: schema === undefined ? undefined : schemaName,
		mapping: mapping === undefined ? undefined : mappingName,
	};
}

/**
 * Returns the job of the first model that the node accepts. Close to a limit, it may accept none for the noisy size,
 * although it accepted the smallest for the public size.
 */
async function acceptedJob(run: Run, prepared: Prepared, counted: Counted) {
	const { options, warnings } = run;
	const { dataset, schema, stream } = prepared;
	const [sized, checked] = [requestOf(options, prepared, counted), requestOf(options, prepared)];
	const attempts = [
		...modelChoices(sized).map((choice) => ({ request: sized, choice })),
		{ request: checked, choice: modelChoices(checked).at(-1)! },
	];

	let refusal: AlthingError | undefined;
	for (const { request, choice } of attempts)
		try {
			const job = trainingJob(request, prepared, choice);
			await check(run, prepared, { dataset, spec: job.spec, stream });

			const why = refusal === undefined ? "" : ` ${refusal.message}`;
			if (choice.caveat !== undefined) warnings.push(choice.caveat + why);
			if (request.model === undefined && choice.model.kind.endsWith("_regression"))
				warnings.push(`A linear model was trained, because ${choice.reason}.${why}`);
			if (request === checked && schema.derivation !== undefined)
				warnings.push(
					`The settings follow the size of the whole file, because those for the cohort were refused.${why}`,
				);
			return job;
		} catch (error) {
			// That refusal depends on records, so another model would publish it.
			if (!(error instanceof AlthingError) || error.code === "data.needs_stream") throw error;
			refusal = error;
		}
	throw refusal;
}

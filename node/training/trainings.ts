/** The RPC methods that start a default training. Each is an entry to the steps of pipeline.ts, or to the last of them. */

import { AlthingError } from "../../crypto/error.ts";
import { labelName } from "../../src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { isSameValue } from "../../src/data/schemaDifferences.ts";
import { DEFAULT_DELTA } from "../../src/techniques/training/job/openTraining.ts";
import type { TrainAccounts } from "../analysis/trainAccounts.ts";
import type { CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { DraftRequest, SchemaDraft } from "../api/data/schemaDraft.ts";
import type { FileFit, MatchRequest } from "../api/jobs/fileFit.ts";
import type { Outline, OutlineRequest, Proposed, ProposeRequest } from "../api/jobs/jointTraining.ts";
import type {
	PlannedTraining,
	TrainChoices,
	TrainingProgress,
	TrainingService,
	TrainPlanRequest,
	TrainStartRequest,
} from "../api/jobs/trainings.ts";
import { misuse } from "../api/misuse.ts";
import { schemaFrom } from "../data/declarations.ts";
import { describeSchemaSource, type FoundSchema } from "../data/offers/datasetSchema.ts";
import type { FileTrainings, TrainingLimit } from "../models/cost/fileTrainings.ts";
import type { RpcClient } from "../rpc/client.ts";
import type { Store } from "../store/index.ts";
import { EarlierTrainings } from "./again/earlierTrainings.ts";
import { requireAllowed } from "./agree/allowed.ts";
import { findEarlierRun } from "./agree/earlierRun.ts";
import { buildOutline, isPlaceholder, toFileRequest } from "./agree/outline.ts";
import { deriveJobName } from "./agree/proposing.ts";
import { balanceOf } from "./balance.ts";
import { findPredicted, omittedLabelWarnings, trainedSchema } from "./cohort.ts";
import { FILE_READINGS } from "./fileReadings.ts";
import { type CallOnBehalf, FileRuns } from "./fileRuns.ts";
import type { JointTrainings } from "./jointTrainings.ts";
import { MIN_NAMED_UNITS } from "./options.ts";
import { refuseWithoutLabel, requireConsistent, requireConsistentFile } from "./requests.ts";
import type { FileRequest, NodeSteps, Publication } from "./run.ts";
import { charging, nothingSpent, withCost } from "./spending.ts";
import {
	findPublishedSchemaCost,
	findSchemaCost,
	requireMeasuredSites,
	type SchemaCost,
} from "./train/schemaCost.ts";
import { planTraining } from "./train/trainingJob.ts";
import { findTrainedSchema, type SchemaFinder } from "./trainedData.ts";

export interface TrainingsOptions {
	readonly store: Pick<Store, "collection" | "jobs" | "mechanismExecutions">;
	readonly accounts: Pick<TrainAccounts, "startThreads" | "readAhead" | "planModel">;
	readonly joint: Pick<JointTrainings, "parts" | "publish" | "describe" | "inTurn">;
	readonly offers: SchemaFinder;
	readonly call: CallOnBehalf;
	readonly fileTrainings: Pick<FileTrainings, "record" | "recordLimit">;
}

interface StartOptions extends Pick<TrainPlanRequest, "waitFor"> {
	readonly earlierNotices?: readonly string[];
}

export class Trainings implements TrainingService {
	readonly #options: TrainingsOptions;
	readonly #files: FileRuns;
	readonly #earlier: EarlierTrainings;

	constructor(options: TrainingsOptions) {
		this.#options = options;
		this.#earlier = new EarlierTrainings(options.store, options.joint.parts);
		this.#files = new FileRuns(
			options.call,
			(context, ended) => this.#stepsFor(context, ended),
			(request, started) => this.#earlier.record(request, started),
		);
	}

	/** Whether a training on a file has yet to start its job. */
	get isPreparing(): boolean {
		return this.#files.size > 0;
	}

	async plan(request: TrainPlanRequest, context: CallContext): Promise<PlannedTraining> {
		this.#requireValid(request);
		return this.#plan(request, await this.#findSchemaCost(request), context);
	}

	async start(request: TrainStartRequest, context: CallContext): Promise<TrainingProgress> {
		const { data, file } = request;
		try {
			if (request.again !== undefined) return await this.#startAgain(request.again, request, context);
			if ((request.acceptMapping ?? request.answers ?? request.strict) !== undefined)
				throw misuse("--accept-mapping needs --again.");
			this.#requireValid(request);
			if (file === undefined) return await this.#startOnDataset({ ...request, data: data! }, context);
			return await this.#startOnFile({ ...request, file }, context);
		} catch (error) {
			throw error instanceof AlthingError ? withCost(error) : error;
		}
	}

	async continue(
		...[{ run, answer }, context]: Parameters<TrainingService["continue"]>
	): Promise<TrainingProgress> {
		return this.#files.continue(run, answer, context);
	}

	async choices({ name }: { name: string }): Promise<TrainChoices> {
		const { parts } = this.#options.joint;
		const choices = await this.#earlier.find(name);
		const { findGrownFile } = await import("./again/delivery.ts");
		const dataset = parts.datasets.get(choices.data);
		return { choices, grownFile: dataset && (await findGrownFile(parts, dataset)) };
	}

	async match(request: MatchRequest): Promise<FileFit> {
		const { parts } = this.#options.joint;
		if (request.job !== undefined)
			return (await import("./agree/naming.ts")).matchForJob(parts, request.job, request);
		if (request.schema !== undefined)
			return (await import("./member/fileCheck.ts")).matchForSchema(parts, request);
		const { matchForRetraining } = await import("./again/retraining.ts");
		return matchForRetraining(parts, await this.#earlier.find(request.again!), request);
	}

	draft(request: DraftRequest): Promise<SchemaDraft> {
		return this.#options.joint.parts.run("draft", request);
	}

	async outline(request: OutlineRequest): Promise<Outline> {
		return buildOutline(request, await this.#options.joint.parts.run("publicHeader", request));
	}

	async propose(given: ProposeRequest, context: CallContext): Promise<Proposed> {
		const { joint } = this.#options;
		const schema = schemaFrom(given.schema);
		const header = await joint.parts.run("publicHeader", {
			...given,
			person: schema.person,
			isConfirmed: true,
		});
		const request = toFileRequest(given, schema, header);

		const earlier = await findEarlierRun(joint.parts, request);
		if (earlier !== undefined) return { ...(await joint.describe(earlier.dataset)), ...earlier, notices: [] };
		if (columnsOf(schema.features).some(isPlaceholder))
			return (await this.#files.start(request, context)).proposed!;
		return this.#publish({ request, schema, ranges: [], measurements: [] }, context);
	}

	async #publish(publication: Publication, context: CallContext): Promise<Proposed> {
		const { name, event, exact } = publication.request;
		const usual = deriveJobName(event ?? findPredicted(publication.request)!);
		const jobName = name ?? (await this.#earlier.chooseDefaultName(usual, { federation: true, exact }));
		return this.#options.joint.publish({ ...publication, jobName }, context);
	}

	async #startAgain(
		name: string,
		request: TrainStartRequest,
		context: CallContext,
	): Promise<TrainingProgress> {
		const { joint } = this.#options;
		const { chooseRepeatedWaitFor, prepareRetraining, requireOnlyDelivery } = await import(
			"./again/retraining.ts"
		);
		requireOnlyDelivery(request, context);
		const choices = await this.#earlier.find(name);
		this.#requireValid(choices);
		const waitFor = chooseRepeatedWaitFor(joint.parts, choices, request);

		const delivered = await joint.inTurn(() => prepareRetraining(joint.parts, choices, request, context));
		const progress = await this.#startOnDataset(choices, context, { waitFor }).catch((error: unknown) => {
			if (!(error instanceof AlthingError) || delivered?.delivery === undefined) throw error;
			const kept = `The new records stay in dataset ${choices.data}, so \`althing train --again ${name}\` needs no file.`;
			throw new AlthingError(error.code, `${error.message}\n${kept}`, error.facts);
		});
		return { ...progress, delivered };
	}

	async #startOnFile(request: FileRequest, context: CallContext): Promise<TrainingProgress> {
		const { joint } = this.#options;
		const { role } = context.caller;
		if (role !== "admin")
			throw new AlthingError(
				"rpc.forbidden",
				"Only an admin may train on a file, because this makes the node read from its own file system. Ask an admin to register the file, and train on the dataset.",
				{ role },
			);
		requireConsistentFile(request);

		const found = request.federation ? await findEarlierRun(joint.parts, request) : undefined;
		if (found === undefined) {
			this.#options.accounts.startThreads(request);
			return this.#files.start(request, context);
		}
		const { dataset: data, earlier } = found;
		if (earlier === "same")
			return { spent: nothingSpent(), proposed: { ...(await joint.describe(data)), earlier, notices: [] } };

		const { delta = DEFAULT_DELTA } = request;
		const onDataset = { ...request, data, delta, features: undefined };
		if (!(await this.#findSchemaCost(onDataset))?.isWithinLimit) return this.#files.start(request, context);
		const notice = `The members have already estimated a schema for this file as dataset ${data}, so only the training is proposed. The members do not need to name a file when they approve it.`;
		return this.#startOnDataset(onDataset, context, { earlierNotices: [notice] });
	}

	/** @param waitFor applies to this job only, whereas later repetitions follow `request` */
	async #startOnDataset(
		request: TrainPlanRequest,
		context: CallContext,
		{ earlierNotices = [], waitFor = request.waitFor }: StartOptions = {},
	): Promise<TrainingProgress> {
		const client = this.#clientFor(context);
		const cost = await this.#findSchemaCost({ ...request, waitFor });
		const planned = await this.#plan({ ...request, waitFor }, cost, context);
		const { dataset, epsilon: epsilonBefore } = await balanceOf(client, request.data);

		const spent = nothingSpent();
		const epsilon = cost?.shares === undefined ? request.epsilon : planned.cost.jobEpsilon;
		const { id: job, notices = [] } = await charging(spent, "training", epsilon ?? 0, () =>
			client.call("job.submit", { spec: planned.job }),
		).catch((error: unknown) =>
			Promise.reject(error instanceof AlthingError ? withCost(error, spent) : error),
		);
		if (cost?.isWithinLimit) await this.#options.fileTrainings.recordLimit(job, this.#findLimit(request)!);

		const plan = { ...planned, warnings: [...earlierNotices, ...planned.warnings, ...notices] };
		const started = { job, dataset, plan, epsilonBefore };
		await this.#earlier.record(request, { ...started, dataset: request.data });
		return { spent, started };
	}

	async #plan(
		request: TrainPlanRequest,
		cost: SchemaCost | undefined,
		context: CallContext,
	): Promise<PlannedTraining> {
		const { data: dataset, waitFor } = request;
		const found = await this.#findSchema(request);
		const registered = found.schema;
		const label =
			findPredicted(request) ?? labelName(registered) ?? (await this.#findDefaultLabel(dataset, registered));
		if (label === undefined && "heldBy" in registered.features)
			throw misuse(
				`Only your own trainer can read the records of dataset ${dataset}, so \`althing train\` cannot use them. Write a job file whose model has \`kind: trainer\`, and run \`althing job submit FILE\`.`,
			);
		if (label === undefined) throw refuseWithoutLabel(dataset, await this.#earlier.findLatestOn(dataset));

		const schema = applyRequest(request, registered, label);
		const shares = cost?.shares;
		const name = request.name ?? (await this.#earlier.chooseDefaultName(dataset, request));
		const options = { ...request, name, ...(shares !== undefined && this.#findLimit(request)) };
		const training = { dataset, schema, options, waitFor, shares };
		const plan = await planTraining(this.#stepsFor(context).planJob, training);
		return {
			...plan,
			reasons: [...(found.source === "own" ? [] : [describeSchemaSource(dataset, found)]), ...plan.reasons],
			schema: schema as unknown as JsonObject,
			warnings: [...omittedLabelWarnings(schema, request), ...(cost?.warnings ?? [])],
		};
	}

	async #findDefaultLabel(dataset: string, schema: DatasetSchema): Promise<string | undefined> {
		const reading = await this.#options.store.collection(FILE_READINGS).get(dataset);
		return reading?.isDefaultLabel && isSameValue(reading.schema, schema) ? reading.label : undefined;
	}

	#findSchema(request: TrainPlanRequest): Promise<FoundSchema> {
		return findTrainedSchema(request, this.#options.joint.parts.datasets, this.#options.offers);
	}

	/** Returns undefined for a training without noise. @throws AlthingError `data.not_found` */
	async #findSchemaCost(request: TrainPlanRequest): Promise<SchemaCost | undefined> {
		const { datasets, ledger, runs } = this.#options.joint.parts;
		const limit = this.#findLimit(request);
		if (limit === undefined) return undefined;
		const { source, schema } = await this.#findSchema(request);
		if (source !== "own") return findPublishedSchemaCost(schema);

		const sources = await datasets.findSources(request.data);
		await requireMeasuredSites(this.#options.store, sources, request.sitesPerPerson);
		return findSchemaCost(ledger, sources, limit, runs.get(request.data)?.measurement);
	}

	/** Returns undefined for a training without noise. The default delta is the planner's. */
	#findLimit({ epsilon, delta, federation }: TrainPlanRequest): TrainingLimit | undefined {
		const floor = federation ? this.#options.joint.parts.rules()?.privacyFloor : undefined;
		const usual = Math.min(DEFAULT_DELTA, floor?.maximumDelta ?? DEFAULT_DELTA);
		return epsilon === undefined ? undefined : { epsilon, delta: delta ?? usual };
	}

	/** @throws AlthingError `federation.none`, and as {@link requireConsistent} */
	#requireValid(request: Omit<TrainPlanRequest, "data">): void {
		requireConsistent(request);
		if (request.federation && this.#options.joint.parts.rules() === undefined)
			throw new AlthingError(
				"federation.none",
				"This node is not a member of a federation. Create or join one with `althing federation`, or leave out --federation to train on this organization's records alone.",
			);
	}

	#clientFor(context: CallContext): Pick<RpcClient, "call"> {
		return { call: ((method, params) => this.#options.call(context, method, params)) as RpcClient["call"] };
	}

	/** @param ended aborts when the run is over */
	#stepsFor(context: CallContext, ended = context.signal): NodeSteps {
		const { store, accounts, joint, fileTrainings } = this.#options;
		const { parts } = joint;
		const readings = store.collection(FILE_READINGS);
		return {
			async requireAllowed(options) {
				await requireAllowed(parts, options, context);
				return { smallestCell: Math.max(MIN_NAMED_UNITS, parts.rules()?.privacyFloor.smallestCell ?? 0) };
			},
			readAhead: async (dataset, file) => accounts.readAhead(dataset, file, ended),
			planModel: (request, choice) => accounts.planModel(request, choice),
			findReading: (dataset) => readings.get(dataset),
			// The store takes no undefined values.
			saveReading: (reading) => readings.put(reading.dataset, JSON.parse(JSON.stringify(reading))),
			chooseLocalName: (data, exact) => this.#earlier.chooseDefaultName(data, { data, exact }),
			publish: (publication) => this.#publish(publication, context),
			planJob: (job, wishes) => parts.jobs.planTraining(job, wishes, context.caller),
			recordTerms: (training) => fileTrainings.record(training),
			recordLimit: (jobId, limit) => fileTrainings.recordLimit(jobId, limit),
		};
	}
}

/** Returns the schema to train with. @throws AlthingError `usage.invalid`, or as {@link trainedSchema} */
function applyRequest(request: TrainPlanRequest, registered: DatasetSchema, label: string): DatasetSchema {
	const { data: name, rowsPerPerson, sitesPerPerson } = request;
	if (registered.person === undefined && (rowsPerPerson ?? sitesPerPerson) !== undefined)
		throw misuse(
			`--rows-per-person and --sites-per-person do not apply, because the schema of dataset ${name} names no person.`,
		);
	return trainedSchema(registered, { ...request, label });
}

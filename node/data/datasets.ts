/** The dataset registry: each dataset's location, schema, budget account and secret split key. */

import { AlthingError } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { CodedRecords } from "../../src/data/dataset.ts";
import type { SchemaSources } from "../../src/data/fieldSources.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { SplitDataset } from "../../src/data/split/partition.ts";
import { type DataSummary, withWarnings } from "../../src/data/survey/recordSurvey.ts";
import { deliveriesOf } from "../../src/privacy/budget/deliveries.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { type DataService, type Dataset, type DatasetDetail, noDataset } from "../api/data/datasets.ts";
import type { Extended, Extension } from "../api/data/deliveries.ts";
import { ownsData } from "../api/roles.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { Collection, Store } from "../store/index.ts";
import type { AttachedJobs } from "../trainers/attachedJobs.ts";
import type { Trainers } from "../trainers/trainers.ts";
import { assignBudget, type OpenAccount } from "./accounts/budgetAssignment.ts";
import { type BudgetOverride, type Match, requireValidOverride } from "./accounts/budgetChoice.ts";
import { RecordIndex } from "./accounts/recordIndex.ts";
import { type FindValidations, UnusedAccounts } from "./accounts/unusedAccounts.ts";
import { type AdmissionView, admissionView } from "./admissionView.ts";
import { dataAdded } from "./auditEntries.ts";
import { deliveryViews, detailOf, viewOf, withDurations } from "./datasetViews.ts";
import { type DeclaredDataset, declaredDataset, type NewDataset } from "./declarations.ts";
import { DeliveryStore, editionOf } from "./deliveries/deliveryStore.ts";
import { extend } from "./deliveries/extension.ts";
import { exportsOf, isExtensible, joinedLocation, partsOf } from "./deliveries/joined.ts";
import { warnOfUncorrected } from "./deliveries/uncorrected.ts";
import { EmbeddingStore } from "./embeddingStore.ts";
import {
	type ReadDataset,
	readHeld,
	readTable,
	type StreamingConfig,
	type UnreadDataset,
} from "./firstReading.ts";
import { updateStatement } from "./processingStatement.ts";
import { publicSizes, requireCapacity } from "./publicSize.ts";
import { ReadsAhead } from "./readsAhead.ts";
import {
	DATASETS,
	hasImages,
	locationOf,
	type RegisteredDataset,
	splitForPasses,
	trainerOf,
} from "./registered.ts";
import { type Confirmation, requireLikely, settleCodes } from "./report.ts";
import { SchemaHistory } from "./schemaHistory.ts";
import { SharedWhileHeld } from "./sharedWhileHeld.ts";
import { locate } from "./sources/locate.ts";
import { RegisteredFiles } from "./sources/registeredFiles.ts";
import { StoredDurations } from "./storedDurations.ts";
import { DataStreams } from "./streaming/streams.ts";
import type { RegisteredStream, StreamedSet } from "./streaming/streamTasks.ts";
import type { TrainingSketches } from "./streaming/trainingOverlap.ts";

export type { RegisteredDataset } from "./registered.ts";

/** A dataset's name, which stands for all its deliveries, or the dataset with the deliveries to read. */
type Chosen = string | RegisteredDataset;

export type Reservation = Pick<
	NewDataset,
	| "name"
	| "path"
	| "description"
	| "decimal"
	| "encoding"
	| "layout"
	| "mapping"
	| "sheet"
	| "stream"
	| keyof BudgetOverride
>;

type RemovalListener = (name: string, actor: string | undefined) => Promise<void>;

interface Reading {
	readonly unread: UnreadDataset;
	/** Null while the first pass is running. */
	error: unknown;
}

/** A registration that takes longer than this continues in the background. */
const ANSWER_AFTER_MS = 20_000;
/** The same for a trainer, which may first have to start. */
const HELD_ANSWER_AFTER_MS = 118_000;

export class Datasets implements DataService {
	readonly #collection: Collection<RegisteredDataset>;
	readonly #audit: AuditLog;
	readonly #known = new Map<string, RegisteredDataset>();
	/** Removed datasets by name, kept so that their spent budget is not forgotten. */
	readonly #removed = new Map<string, RegisteredDataset>();
	readonly #openAccount: OpenAccount;
	readonly #jobsOf: (dataset: string) => string[];
	readonly #streaming: StreamingConfig;
	readonly #trainers: () => Trainers;
	readonly streams = new DataStreams((location) => this.#confirmLocation(location));
	readonly #files: RegisteredFiles;
	readonly #embeddings: EmbeddingStore;
	readonly durations: StoredDurations;
	readonly deliveries: DeliveryStore;
	readonly #schemas: SchemaHistory;
	readonly #budgets: Budgets | undefined;
	/** The grown datasets whose locations were handed to passes. */
	readonly #grownAt = new WeakMap<object, RegisteredDataset>();
	/** Datasets whose first pass is running or has failed. */
	readonly #reading = new Map<string, Reading>();
	/** Results of the first pass. They are exact, so only the operator may see them. */
	readonly #summaries = new Map<string, DataSummary>();
	readonly #index: RecordIndex;
	readonly #unused: UnusedAccounts;
	readonly #removalListeners: RemovalListener[] = [];
	/** Jobs on the same dataset share one copy of its records. */
	readonly #shared = new SharedWhileHeld<SplitDataset>();
	/** A file's split and twin depend on the other datasets. */
	readonly #ahead = new ReadsAhead<Reservation, ReadDataset>(() =>
		this.#registered().map((one) => this.deliveries.whole(one)),
	);

	private constructor(
		store: Store,
		openAccount: OpenAccount,
		jobsOf: (dataset: string) => string[],
		streaming: StreamingConfig,
		trainers: () => Trainers,
		budgets: Budgets | undefined,
		findValidations: FindValidations,
	) {
		this.deliveries = new DeliveryStore(store);
		this.#schemas = new SchemaHistory(store);
		this.#budgets = budgets;
		this.#collection = store.collection(DATASETS);
		this.#audit = store.audit;
		this.#openAccount = openAccount;
		this.#jobsOf = jobsOf;
		this.#streaming = streaming;
		this.#trainers = trainers;
		this.#files = new RegisteredFiles(store, (file) => this.streams.digest(file));
		this.#embeddings = new EmbeddingStore(this.streams, streaming, (name) => this.get(name));
		this.durations = new StoredDurations(this.streams, streaming);
		const sourceOf = (dataset: RegisteredDataset) => this.#set(dataset);
		this.#index = new RecordIndex({
			store,
			streams: this.streams,
			registered: this.#registered,
			current: () => this.#all(),
			grown: this.#grown,
			partsOf,
			sourceOf,
		});
		this.#unused = new UnusedAccounts({
			budgets,
			audit: store.audit,
			index: this.#index,
			registered: () => this.#registered().map((one) => this.deliveries.whole(one)),
			isRegistered: (name) => this.#known.has(name),
			findValidations,
			deleteRemoved: async (name) => {
				await this.#collection.delete(keyName(name));
				this.#removed.delete(name);
			},
		});
	}

	/**
	 * @param openAccount opens or finds a new dataset's budget account, and returns the account's name
	 * @param budgets without them, no dataset can grow
	 * @param findValidations by default, no job counts as a validation
	 */
	static async open(
		store: Store,
		openAccount: OpenAccount,
		jobsOf: (dataset: string) => string[],
		streaming: StreamingConfig,
		trainers: () => Trainers = noTrainers,
		budgets?: Budgets,
		findValidations: FindValidations = async (name) => (jobsOf(name).length === 0 ? [] : undefined),
	): Promise<Datasets> {
		const datasets = new Datasets(store, openAccount, jobsOf, streaming, trainers, budgets, findValidations);
		for await (const [key, dataset] of datasets.#collection.entries()) {
			(key === dataset.name ? datasets.#known : datasets.#removed).set(dataset.name, dataset);
		}
		await datasets.#files.load();
		await datasets.deliveries.load(datasets.#registered());
		await datasets.#embeddings.pruneAll();
		// After a failure, the next use of the dataset retries.
		datasets.#adoptFiles().catch(() => {});
		// Sketch older datasets before the operator can edit their files. After a failure, the next registration
		// retries and reports it.
		datasets.#index.inTurn(() => datasets.#index.complete()).catch(() => {});
		return datasets;
	}

	/** Takes the digests that earlier releases did not, before the operator can copy the files. */
	async #adoptFiles(): Promise<void> {
		for (const dataset of [...this.#known.values()]) {
			const location = locationOf(dataset);
			if (location !== undefined && "sizeBytes" in location && !this.streams.isStopped)
				await this.#files.adopt(dataset, location);
		}
	}

	/**
	 * Returns a dataset with all its deliveries, or with those that a job has pinned.
	 * @throws AlthingError `data.changed` if the job's deliveries have been replaced
	 */
	get(name: string, jobId?: string): RegisteredDataset | undefined {
		const known = this.#known.get(name);
		return (
			known && (jobId === undefined ? this.deliveries.whole(known) : this.deliveries.pinned(jobId, known))
		);
	}

	#all(): RegisteredDataset[] {
		return [...this.#known.values()].map((known) => this.deliveries.whole(known));
	}

	/** @throws AlthingError `data.not_found`, also for a dataset that was removed after it was chosen */
	#chosen(dataset: Chosen): RegisteredDataset {
		if (typeof dataset === "string") return this.require(dataset);
		this.require(dataset.name);
		return dataset;
	}

	/** @throws AlthingError `data.not_found` */
	require(name: string): RegisteredDataset {
		const dataset = this.get(name);
		if (dataset === undefined) throw noDataset(name);
		return dataset;
	}

	/** Returns the public number of training records, or persons where a schema names them, over all datasets. */
	totalRecords(): number {
		return this.#all().reduce((sum, dataset) => sum + publicSizes(dataset).trainingRows, 0);
	}

	/**
	 * Registers a dataset after one full pass, which can take hours. After {@link ANSWER_AFTER_MS} it returns
	 * with `reading` set, and `show` reports the outcome later.
	 */
	async add(params: NewDataset, context?: CallContext): Promise<DatasetDetail> {
		const { name } = params;
		const { mapping, ...unread } = this.#unread(params);
		const isHeld = trainerOf(unread) !== undefined || "heldBy" in unread.description.features;
		const reading: Reading = { unread, error: null };
		this.#reading.set(name, reading);
		const pass = isHeld ? this.#readHeld(unread) : this.#readTable({ ...unread, mapping }, params);
		const registered = pass.then((read) => this.#finishAdding(read, params, context));
		// Keep the error for `show`, in case the caller has stopped waiting.
		registered.catch((error: unknown) => {
			reading.error = error;
		});
		const late = AbortSignal.timeout(isHeld ? HELD_ANSWER_AFTER_MS : ANSWER_AFTER_MS);
		const inProgress = new Promise<DatasetDetail>((answer) =>
			late.addEventListener("abort", () => answer(this.#detail(beingRead(unread)))),
		);
		try {
			return await Promise.race([registered, inProgress]);
		} catch (error) {
			this.#reading.delete(name);
			throw error;
		}
	}

	/**
	 * Registers a file as {@link add} does, but resolves only after the pass. A dataset of the same name is replaced in
	 * one step, and keeps its budget and split key.
	 */
	async put(params: NewDataset, context?: CallContext): Promise<DatasetDetail> {
		const splitKey = this.#latest(params.name)?.splitKey ?? randomBytes(32);
		return this.#finishAdding(
			await this.#readTable(declaredDataset(params, splitKey), params),
			params,
			context,
		);
	}

	async #finishAdding(
		{ summary: found, ...read }: ReadDataset & { readonly summary?: DataSummary },
		params: NewDataset,
		context: CallContext | undefined,
	): Promise<DatasetDetail> {
		const { name } = params;
		if (found !== undefined) requireLikely(read.dataset.description, found, params);
		const summary = found && withWarnings(found, settleCodes(found, params));
		const added = await this.#embeddings.adding(name, async () =>
			this.#register({ ...read, dataset: await this.#embedDataset(read.dataset) }, params, context),
		);
		if (summary !== undefined) this.#summaries.set(name, summary);
		this.#reading.delete(name);
		return this.#detail(added, summary);
	}

	/** Adds or replaces a delivery, after a pass over its files. */
	async extend(params: Extension & Confirmation, context?: CallContext): Promise<Extended> {
		const dataset = this.require(params.name);
		const budgets = this.#budgets;
		if (budgets === undefined) throw new AlthingError("data.cannot_extend", "This node has no budgets.");
		const registration = this.#known.get(dataset.name)!;
		const extended = await this.#embeddings.adding(dataset.name, () =>
			extend(params, {
				dataset,
				streams: this.streams,
				settings: this.#streaming,
				index: this.#index,
				unused: this.#unused,
				registered: this.#registered,
				budgets,
				audit: this.#audit,
				actor: actorOf(context?.caller),
				confirm: async (delivery) => (await this.#files.confirmDeliveries(dataset, [delivery]))[0]!,
				embed: (location, records) => this.#embeddings.embed(dataset, location, records),
				isCurrent: () => this.get(dataset.name) === dataset,
				keep: (delivery) => this.deliveries.add(registration, delivery),
			}),
		);
		this.#summaries.delete(dataset.name);
		this.streams.forgetTrials();
		if (extended.change !== "corrected") return extended;

		const uncorrected = warnOfUncorrected(dataset, extended.delivery, this.#all());
		return { ...extended, warnings: [...extended.warnings, ...uncorrected] };
	}

	/**
	 * Reads a file and assigns its budget account as {@link add} does, without registering it. Its records are
	 * remembered like those of a removed dataset.
	 * @throws AlthingError `data.exists`, or a read error
	 */
	async reserve(params: Reservation, context?: CallContext): Promise<RegisteredDataset> {
		const unread = this.#unread(params);
		const read = (await this.#ahead.take(params)) ?? (await this.#readReserved(unread, params));
		return this.#assignBudgetAndKeep(read, params, context, async (reserved) => {
			await this.#collection.put(keyName(reserved.name), reserved);
			this.#removed.set(reserved.name, reserved);
		});
	}

	/**
	 * Starts the pass of a {@link reserve} that is likely to follow. It stores nothing, and leaves errors to that call.
	 * @param signal ends the pass, and discards its result
	 */
	readAhead(params: Reservation, signal: AbortSignal): void {
		this.#ahead.start(params, async () => this.#readReserved(this.#unread(params), params, signal), signal);
	}

	#readReserved(unread: DeclaredDataset, params: Reservation, signal?: AbortSignal): Promise<ReadDataset> {
		// The schema does not say yet which columns name images, and the first charge precedes the one that does.
		return this.#readTable(unread, params, { seeksImages: this.#registered().some(hasImages), signal });
	}

	/** @throws AlthingError `data.exists`, `data.bad_budget_choice`, or as {@link declaredDataset} */
	#unread(params: NewDataset): DeclaredDataset {
		const { name } = params;
		if (this.#known.has(name) || this.#reading.get(name)?.error === null) {
			throw new AlthingError(
				"data.exists",
				`A dataset named ${name} already exists. Remove it first, or choose another name. To correct its records, use \`althing data extend ${name} FILE --replace NUMBER\`.`,
			);
		}
		requireValidOverride(name, params, this.#latest);
		// A dataset that is added again keeps its split key, so its records keep their partition and budget.
		return declaredDataset(params, this.#removed.get(name)?.splitKey ?? randomBytes(32));
	}

	async #readTable(
		{ mapping, ...unread }: DeclaredDataset,
		params: NewDataset,
		{ seeksImages = false, signal }: { seeksImages?: boolean; signal?: AbortSignal | undefined } = {},
	): ReturnType<typeof readTable> {
		return readTable(unread, {
			location: { ...locate({ ...params, path: unread.path }), ...(mapping && { mapping }) },
			stream: params.stream ?? false,
			seeksImages,
			signal,
			streams: this.streams,
			settings: this.#streaming,
			registered: this.#registered,
			copiable: () =>
				this.#grown().flatMap((one) => exportsOf(one).map((digests) => ({ ...one, ...digests }))),
			sketchKey: await this.#index.key(),
			// New pseudonyms can equal a few old ones by chance, and must not continue the split.
			withSamePersons: (sketch) => this.#index.withSamePersons(sketch),
		});
	}

	async #embedDataset(dataset: RegisteredDataset): Promise<RegisteredDataset> {
		const location = locationOf(dataset);
		if (location === undefined) return dataset;
		const embedded = await this.#embeddings.embed(
			dataset,
			location,
			dataset.trainingRows + dataset.heldOutRows,
		);
		return { ...dataset, [dataset.streamed ? "streamed" : "inMemory"]: embedded };
	}

	async #readHeld(unread: UnreadDataset): Promise<ReadDataset> {
		const trainer = trainerOf(unread);
		if (trainer === undefined || !("heldBy" in unread.description.features))
			throw new AlthingError(
				"data.bad_description",
				"To register records that a trainer holds, use the path trainer://NAME and set `features: { heldBy: trainer }` in the schema.",
			);
		const sketchKey = await this.#index.key();
		this.attachedJobs.requireGranted(trainer, unread.name);
		return readHeld(unread, trainer, { jobs: this.attachedJobs, registered: this.#registered, sketchKey });
	}

	/** The latest registration under a name, removed or not. */
	readonly #latest = (name: string) => this.#known.get(name) ?? this.#removed.get(name);

	/** The latest registration under each name, the newest first. */
	readonly #registered = () =>
		[...new Map([...this.#removed, ...this.#known]).values()].sort((a, b) =>
			a.addedAt < b.addedAt ? 1 : -1,
		);

	/** Those that have grown, with all their deliveries. */
	readonly #grown = () =>
		this.#registered()
			.map((one) => this.deliveries.whole(one))
			.filter(({ deliveries }) => deliveries !== undefined);

	#register(
		read: ReadDataset,
		params: NewDataset,
		context: CallContext | undefined,
	): Promise<RegisteredDataset> {
		requireCapacity(read.dataset);
		return this.#assignBudgetAndKeep(read, params, context, async (added) => {
			await this.#schemas.record(added, params.sources);
			const entry = dataAdded(added, { actor: actorOf(context?.caller) });
			await Promise.all([this.#audit.append(entry), this.#collection.put(added.name, added)]);
			// Before any job can find the dataset, so that its first use already has a purpose.
			await this.state(added.name, params, context);
			if (this.#known.has(added.name)) this.streams.forgetTrials();
			this.#known.set(added.name, added);
		});
	}

	/** Logs the fields of the record of processing that came with a file. */
	async state(
		name: string,
		{ statement }: Pick<NewDataset, "statement">,
		context?: CallContext,
	): Promise<void> {
		if (statement) await updateStatement(this.#audit, name, statement, actorOf(context?.caller));
	}

	/** @param keep stores the dataset, before the next one is compared with it */
	#assignBudgetAndKeep(
		read: ReadDataset,
		override: BudgetOverride,
		context: CallContext | undefined,
		keep: (dataset: RegisteredDataset) => Promise<void>,
	): Promise<RegisteredDataset> {
		return this.#index.inTurn(async () => {
			const dataset = await assignBudget(read, override, {
				index: this.#index,
				lookup: this.#latest,
				unused: this.#unused,
				openAccount: this.#openAccount,
				deliveriesOf: (account) => deliveriesOf(this.#budgets?.ledger.account(account) ?? {}),
				audit: this.#audit,
				actor: actorOf(context?.caller),
			});
			await keep(dataset);
			return dataset;
		});
	}

	/** Deletes the overlap detection samples for every version of a dataset name and its account. */
	eraseSamples(withdrawn: Match): Promise<void> {
		return this.#index.erase(withdrawn);
	}

	/** The latest registration under a name, removed or not. */
	latest(name: string): RegisteredDataset | undefined {
		const latest = this.#latest(name);
		return latest && this.deliveries.whole(latest);
	}

	/**
	 * Returns the sources of a dataset's schema, or undefined if a release up to 0.4.0 registered it.
	 * @throws AlthingError `data.not_found`
	 */
	async findSources(name: string): Promise<SchemaSources | undefined> {
		const { description, addedAt } = this.require(name);
		return (await this.#schemas.find(name, description, addedAt))?.sources;
	}

	/** Returns the sketches of the records that a dataset has had up to a time, or undefined if there are none. */
	async findSketches(name: string, time: string): Promise<TrainingSketches | undefined> {
		const sketches = await this.#index.listSketchesUpTo(name, time);
		return sketches.length === 0 ? undefined : { key: await this.#index.key(), sketches };
	}

	readonly digestContent = (dataset: RegisteredDataset) => this.#index.digestContent(dataset);

	/** The limits under which the node reads any source. */
	get settings(): StreamingConfig {
		return this.#streaming;
	}

	/** The job interface of the trainers that hold datasets. */
	get attachedJobs(): AttachedJobs {
		return this.#trainers().jobs;
	}

	/** Returns the stream of a streamed dataset, and undefined for any other. */
	streamed(chosen: Chosen, description?: DatasetSchema): RegisteredStream | undefined {
		const dataset = typeof chosen === "string" ? this.get(chosen) : chosen;
		return dataset?.streamed === undefined ? undefined : this.#set(dataset, description);
	}

	/**
	 * Returns the input for a pass over any dataset, streamed or in memory.
	 * @param description the job's schema
	 * @throws AlthingError `data.not_found`
	 */
	source(chosen: Chosen, description?: DatasetSchema): RegisteredStream {
		return this.#set(this.#chosen(chosen), description);
	}

	#set(dataset: RegisteredDataset, description = dataset.description): RegisteredStream {
		const { path, splitKey, trainingRows, heldOutRows, persons } = dataset;
		const split = splitForPasses(dataset);
		if (dataset.deliveries !== undefined) this.#grownAt.set(locationOf(dataset)!, dataset);
		return {
			location: locationOf(dataset) ?? { kind: "file", path },
			settings: this.#streaming,
			description,
			splitKey,
			split,
			trainingRows,
			heldOutRows,
			...(persons && { persons }),
		};
	}

	/**
	 * Returns the encoded training and test sets of an in-memory dataset. Concurrent users share one copy.
	 * @param description the job's schema
	 * @throws AlthingError `data.not_found`, `data.changed`
	 */
	async parts(
		chosen: Chosen,
		description?: DatasetSchema,
		{ float32Codes = false } = {},
	): Promise<SplitDataset> {
		const dataset = this.#chosen(chosen);
		await this.requireUnchanged(dataset);
		const set = { ...this.#set(dataset, description), float32Codes };
		const key = `${dataset.name}/${editionOf(dataset)}/${set.float32Codes}/${JSON.stringify(set.description)}`;
		return this.#shared.get(key, () => this.streams.collect(set));
	}

	/**
	 * Returns all records of an in-memory dataset as unscaled codes, for `prepare` and queries.
	 * @throws AlthingError as {@link parts}, and `data.duplicate_key` if `withKeys` is set
	 */
	async records(
		chosen: Chosen,
		description?: DatasetSchema,
		{ withKeys = false } = {},
	): Promise<CodedRecords> {
		return this.streams.records(this.#set(this.#chosen(chosen), description), withKeys);
	}

	/**
	 * @param chosen may be a dataset that {@link reserve} returned
	 * @throws AlthingError `data.not_found`, `data.changed`
	 */
	async requireUnchanged(chosen: Chosen): Promise<void> {
		const dataset = typeof chosen === "string" ? this.require(chosen) : chosen;
		const location = locationOf(dataset);
		if (location !== undefined) await this.#confirmLocation(location, dataset);
	}

	/** Checks the file of a registered location. Any other location is returned as it is. */
	async #confirmLocation(
		location: StreamedSet["location"],
		dataset = this.#grownAt.get(location) ?? this.#registered().find((one) => locationOf(one) === location),
	): Promise<StreamedSet["location"]> {
		if (dataset?.deliveries !== undefined)
			return joinedLocation(dataset.path, await this.#files.confirmDeliveries(dataset, dataset.deliveries));
		const isLocal = location.kind === "folder" || "sizeBytes" in location;
		return dataset !== undefined && isLocal
			? this.#files.confirm(dataset, location, isExtensible(dataset))
			: location;
	}

	/**
	 * Returns a dataset that is held in memory.
	 * @param what the operation that requires it, for the error message
	 * @throws AlthingError `data.not_found`, `data.cannot_stream`
	 */
	requireInMemory(name: string, what: string): RegisteredDataset {
		const dataset = this.require(name);
		if (dataset.streamed === undefined && trainerOf(dataset) === undefined) return dataset;
		throw new AlthingError(
			"data.cannot_stream",
			`Dataset ${name} is not held in memory, but ${what} requires an in-memory dataset. Register a subset that fits in memory as a separate dataset.`,
			{ name },
		);
	}

	/** Returns the view used for job admission, which has only public sizes. */
	forAdmission(chosen: Chosen): AdmissionView | undefined {
		const known = typeof chosen === "string" ? this.get(chosen) : chosen;
		return known && admissionView(known, this.#streaming, () => this.attachedJobs);
	}

	async list(): Promise<Dataset[]> {
		return this.#all()
			.sort((a, b) => (a.name < b.name ? -1 : 1))
			.map(viewOf);
	}

	async paths(): ReturnType<DataService["paths"]> {
		const unread = [...this.#reading.values()].filter(({ error }) => error === null);
		const datasets = [...this.#all(), ...unread.map((one) => beingRead(one.unread))].map(
			({ name, path, deliveries }) => ({
				name,
				paths: deliveries?.map(({ location }) => location.path) ?? [path],
			}),
		);
		return { datasets: datasets.sort((a, b) => (a.name < b.name ? -1 : 1)) };
	}

	async show({ name }: { name: string }, context?: CallContext): Promise<DatasetDetail> {
		const reading = this.#reading.get(name);
		const summary = context?.caller.role === "admin" ? this.#summaries.get(name) : undefined;
		if (reading === undefined) {
			const dataset = this.require(name);
			const sources = await this.findSources(name);
			const detail = { ...this.#detail(dataset, summary, context), ...(sources && { sources }) };
			return withDurations(detail, await this.durations.find(dataset));
		}
		if (reading.error === null) return this.#detail(beingRead(reading.unread));
		// The error has exact counts and line numbers.
		if (context !== undefined && context.caller.role !== "admin") return this.#detail(this.require(name));
		this.#reading.delete(name);
		throw reading.error;
	}

	async remove(params: { name: string }, context?: CallContext): Promise<void> {
		const registration = this.#known.get(this.require(params.name).name)!;
		const dataset = withoutEmbeddings(registration);
		await this.#collection.put(keyName(params.name), dataset);
		const actor = actorOf(context?.caller);
		await Promise.all([
			this.#audit.append({ type: "data.removed", actor, dataset: params.name, facts: {} }),
			this.#collection.delete(params.name),
		]);
		if (dataset !== registration) await this.deliveries.forgetEmbeddings(dataset);
		this.#removed.set(params.name, dataset);
		this.#known.delete(params.name);
		this.#summaries.delete(params.name);
		this.streams.forgetTrials();
		await this.#embeddings.prune(params.name);
		await this.#index.dropUnregisteredCells(params.name);
		for (const listener of this.#removalListeners) await listener(params.name, actor);
	}

	/** Registers a listener that {@link remove} calls last, and waits for. */
	onRemoved(listener: RemovalListener): void {
		this.#removalListeners.push(listener);
	}

	/** @param summary exact counts, for the operator only */
	#detail(dataset: RegisteredDataset, summary?: DataSummary, context?: CallContext): DatasetDetail {
		const isRead = this.#reading.has(dataset.name);
		return detailOf(dataset, {
			summary,
			isForOperator: context?.caller.role === "admin" || summary !== undefined,
			hidesOverlaps: context !== undefined && !ownsData(context.caller.role),
			jobs: this.#jobsOf(dataset.name),
			deliveries: this.#budgets && deliveryViews(dataset, this.#budgets.ledger),
			...(isRead ? { reading: true } : {}),
		});
	}
}

/** Returns the placeholder shown during a dataset's first pass. */
function beingRead(unread: UnreadDataset): RegisteredDataset {
	return { ...unread, trainingRows: 0, heldOutRows: 0, columns: [] };
}

/** Returns a registration without the keys of its embeddings, or the same object if it has none. */
function withoutEmbeddings(registration: RegisteredDataset): RegisteredDataset {
	const { embeddings, ...location } = locationOf(registration) ?? {};
	if (embeddings === undefined) return registration;
	return { ...registration, [registration.streamed ? "streamed" : "inMemory"]: location };
}

/** Returns the storage key of a removed dataset. It is not a valid dataset name. */
function keyName(name: string): string {
	return `removed/${name}`;
}

function noTrainers(): never {
	throw new AlthingError("trainer.not_found", "This node has no trainers.");
}

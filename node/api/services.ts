/**
 * What the admin RPC needs from the daemon: one interface for each area.
 *
 * The daemon implements them, tests pass small objects. Parameters arrive validated;
 * an implementation answers with the shapes of `schemas.ts` or throws an
 * {@link AlthingError}, whose code decides the HTTP status (`problems.ts`). Tokens and
 * the event stream belong to the RPC itself (`tokens.ts`, `events.ts`).
 */

import type { z } from "zod";
import type { KeyReport } from "../../src/techniques/psi/report/schema.ts";
import type { AuditProofService } from "../audit/proofs/auditProofs.ts";
import type { ControlService } from "../compliance/controls/controls.ts";
import type { RegisterService } from "../compliance/registers/registers.ts";
import type { ReportService } from "../compliance/reporting/reports.ts";
import type { InboxService } from "../inbox/inbox.ts";
import type { AlertService } from "../integrations/alerts/alerts.ts";
import type * as schemas from "./common.ts";
import type { AuditLog } from "./compliance/auditLog.ts";
import type * as budgetSchemas from "./data/budget.ts";
import type * as privacy from "./data/privacy.ts";
import type * as keyUse from "./federation/decryption.ts";
import type * as keySchemas from "./federation/thresholdKey.ts";
import type {
	FederatedEvaluationRequest,
	LocalEvaluation,
	LocalEvaluationRequest,
} from "./jobs/evaluation.ts";
import type { JobCheck, JobStatus } from "./jobs/jobStatus.ts";
import type { TrainService } from "./jobs/train.ts";
import type { MlflowService } from "./operations/mlflow.ts";
import type { NodeResources } from "./operations/resources.ts";

export type Role = z.infer<typeof schemas.role>;
export type JsonObject = z.infer<typeof schemas.jsonObject>;
export type NodeStatus = z.infer<typeof schemas.nodeStatus>;
export type DoctorReport = z.infer<typeof schemas.doctorReport>;
export type PendingRequest = z.infer<typeof schemas.pendingRequest>;
export type FederationView = z.infer<typeof schemas.federationView>;
export type KeyStatus = z.infer<typeof keySchemas.keyView>;
export type Dataset = z.infer<typeof schemas.dataset>;
export type DatasetDetail = z.infer<typeof schemas.datasetDetail>;
export type JobState = z.infer<typeof schemas.jobState>;
export type JobSummary = z.infer<typeof schemas.jobSummary>;
export type JobPlanRequest = z.infer<typeof schemas.jobPlanRequest>;
export type JobPlan = z.infer<typeof schemas.jobPlan>;
export type JobDetail = z.infer<typeof schemas.jobDetail>;
export type RoundView = z.infer<typeof schemas.roundView>;
export type ModelFormat = z.infer<typeof schemas.modelFormat>;
export type ModelSummary = z.infer<typeof schemas.modelSummary>;
export type ModelDetail = z.infer<typeof schemas.modelDetail>;
export type ImportedModel = z.infer<typeof schemas.importedModel>;
export type PredictedRow = z.infer<typeof schemas.predictedRow>;
export type Predictions = z.infer<typeof schemas.predictions>;
export type LocalRelease = z.infer<typeof schemas.localRelease>;
export type LocalAnswer = z.infer<typeof schemas.localAnswer>;
export type TuningView = z.infer<typeof schemas.tuningView>;
export type TrainerView = z.infer<typeof schemas.trainerView>;
export type BudgetAccount = z.infer<typeof budgetSchemas.budgetAccount>;
export type Budget = z.infer<typeof budgetSchemas.budget>;
export type BudgetLimits = z.infer<typeof budgetSchemas.budgetLimits>;
export type BudgetOpening = z.infer<typeof budgetSchemas.budgetOpening>;
export type BudgetTransfer = z.infer<typeof budgetSchemas.budgetTransfer>;
export type BudgetReportQuery = z.infer<typeof budgetSchemas.budgetReportQuery>;
export type BudgetReport = z.infer<typeof budgetSchemas.budgetReport>;
export type BudgetAudit = z.infer<typeof budgetSchemas.budgetAudit>;
export type BudgetStatementRequest = z.infer<typeof budgetSchemas.budgetStatementRequest>;
export type StatedBudget = z.infer<typeof budgetSchemas.statedBudget>;
export type BudgetTime = z.infer<typeof budgetSchemas.budgetTime>;
export type CharterFile = z.infer<typeof schemas.charterFile>;
export type FederationSignature = z.infer<typeof schemas.federationSignature>;
export type SealedHeadingParameters = z.infer<typeof keyUse.sealedHeading>;
export type OpeningView = z.infer<typeof keyUse.openingView>;
export type OpeningRequest = z.infer<typeof keyUse.openingRequest>;
export type KeyUseView = z.infer<typeof keyUse.keyUse>;
export type PeerView = z.infer<typeof schemas.peerView>;
export type TokenView = z.infer<typeof schemas.tokenView>;
export type ProblemDocument = z.infer<typeof schemas.problemDocument>;
export type NodeEvent = z.infer<typeof schemas.nodeEvent>;

/** Who calls, for decisions and the audit log. Never holds the token itself. */
export interface Caller {
	readonly tokenId: string;
	readonly tokenName: string;
	readonly role: Role;
	/** Id of the dashboard session that calls in the name of the token. */
	readonly session?: string;
}

/** Travels with every call. `signal` aborts when the time limit passes or the client goes away. */
export interface CallContext {
	readonly caller: Caller;
	readonly signal: AbortSignal;
}

interface NodeService {
	status(context: CallContext): Promise<NodeStatus>;
	/** Online preflight: ports, clock, disk, keys, backend, reachability of peers. */
	doctor(context: CallContext): Promise<DoctorReport>;
	resources(): Promise<NodeResources>;
	/** Resolves at once; the node ends when everything is drained. */
	stop(context: CallContext): Promise<{ readonly drainSeconds: number }>;
}

export interface FederationService {
	/** `rules` are checked by the federation protocol; missing ones take its defaults. */
	create(params: { name: string; rules: JsonObject }, context: CallContext): Promise<FederationView>;
	/** Returns the ticket as text; it works once and until `expiresAt`. */
	invite(
		params: { organization: string; expiresInHours: number },
		context: CallContext,
	): Promise<{ ticket: string; expiresAt: string }>;
	/** Asks for admission; membership begins with the charter version that names this node. */
	join(
		params: { ticket: string; declaration: JsonObject },
		context: CallContext,
	): Promise<{ requestId: string }>;
	pending(context: CallContext): Promise<PendingRequest[]>;
	approve(params: { requestId: string }, context: CallContext): Promise<PendingRequest>;
	reject(
		params: { requestId: string; reason?: string | undefined },
		context: CallContext,
	): Promise<PendingRequest>;
	/** Throws `federation.none` when this node belongs to no federation. */
	show(context: CallContext): Promise<FederationView>;
	/** One version as it was signed, the newest by default. Throws `federation.none`, `federation.version_not_found`. */
	charter(params: { version?: number | undefined }, context: CallContext): Promise<CharterFile>;
	leave(context: CallContext): Promise<{ requestId: string }>;
	expel(params: { peer: string; reason: string }, context: CallContext): Promise<{ requestId: string }>;
}

export interface KeyService {
	/** Throws `federation.none`, as the methods below do. */
	show(context: CallContext): Promise<KeyStatus>;
	/** Throws `keys.none`, `keys.no_share`. Resolves once the request is journalled, before it is fulfilled. */
	refresh(context: CallContext): Promise<KeyStatus>;
	/** Proposes what the charter is to want of its key. Throws `keys.bad_threshold`, `keys.no_change`. */
	reshare(params: z.output<typeof keySchemas.keyRules>, context: CallContext): Promise<{ requestId: string }>;
	/** Throws `keys.none`. Resolves before the share is back. */
	recover(context: CallContext): Promise<KeyStatus>;
	/** Throws `keys.no_repair`. Resolves once the approval is journalled. */
	approve(params: { member: string }, context: CallContext): Promise<KeyStatus>;
}

export interface DataService {
	/** `description` is a catalog name or the description itself. Reads the file once to check it. */
	add(
		params: { name: string; path: string; description: string | JsonObject },
		context: CallContext,
	): Promise<DatasetDetail>;
	list(context: CallContext): Promise<Dataset[]>;
	/** Throws `data.not_found`, as `remove` does. */
	show(params: { name: string }, context: CallContext): Promise<DatasetDetail>;
	/** Forgets the data set, never the file; what was spent of its budget stays on record. */
	remove(params: { name: string }, context: CallContext): Promise<void>;
}

export interface JobService {
	/** Throws `job.invalid` naming the key for a spec that does not validate; unknown keys are refused. */
	submit(params: { spec: JsonObject }, context: CallContext): Promise<JobSummary>;
	/** What `submit` would throw for the text of a job file is among its problems. */
	check(params: { file: string }): Promise<JobCheck>;
	/** How a job reads this organization's keys; undefined if it compares none, or the caller's role may not see that. */
	keys(params: { job: string } | { spec: JsonObject }, context: CallContext): Promise<KeyReport | undefined>;
	/** What the job would take under each protocol that can carry it out. Throws as `submit` does; proposes nothing. */
	plan(params: JobPlanRequest, context: CallContext): Promise<JobPlan>;
	list(context: CallContext): Promise<JobSummary[]>;
	/** Throws `job.not_found`, as every method below does. `job` is the id or an unambiguous prefix. */
	show(params: { job: string }, context: CallContext): Promise<JobDetail>;
	status(params: { job: string }): Promise<JobStatus>;
	rounds(params: { job: string; first: number }): Promise<{ history: RoundView[]; ownFigures: boolean }>;
	approve(params: { job: string }, context: CallContext): Promise<JobSummary>;
	reject(params: { job: string; reason?: string | undefined }, context: CallContext): Promise<JobSummary>;
	abort(params: { job: string; reason?: string | undefined }, context: CallContext): Promise<JobSummary>;
	resume(params: { job: string }, context: CallContext): Promise<JobSummary>;
	/** Throws `job.not_waiting` when the job does not wait for people's agreement. */
	continue(params: { job: string }, context: CallContext): Promise<JobSummary>;
}

export interface ForecastService {
	/** Neither for a job that is no training. Reads no registered records, and charges nothing. */
	make(params: JobPlanRequest, context: CallContext): Promise<Pick<JobPlan, "forecast" | "noForecast">>;
	/** The last one made before a completed job was proposed, beside what was released of its model. */
	checked(job: JobDetail): Promise<JobDetail["forecast"]>;
}

export interface EvaluationService {
	/** Exact figures of this organization's held-out records. */
	evaluate(params: LocalEvaluationRequest, context: CallContext): Promise<LocalEvaluation>;
	/** The job's answer is the noised figures of all participants. */
	propose(params: FederatedEvaluationRequest, context: CallContext): Promise<JobSummary>;
}

/** One file of a model in some format; the first of a format is the one that names the others. */
export interface ModelArtifact {
	readonly name: string;
	readonly mediaType: string;
	readonly bytes: Uint8Array;
}

/** With the whole ids of its model and of the job that trained it. */
export interface ModelFile extends ModelArtifact {
	readonly model: string;
	readonly job: string;
}

export interface ModelService {
	/** Reads a model from a file of this machine, for jobs to go on from. Throws `model.unreadable`, `learning.*`. */
	import(params: { path: string }, context: CallContext): Promise<ImportedModel>;
	list(context: CallContext): Promise<ModelSummary[]>;
	/** Throws `model.not_found`, as the methods below do. `job` is a job's id; its latest model answers. */
	show(params: { job: string }, context: CallContext): Promise<ModelDetail>;
	/** All files of the format, the main one first (e.g. tfjs: model.json, then weights.bin). `model` is a model's id, or that and `-personal`. */
	artifacts(
		params: { model: string; format: ModelFormat },
		context: CallContext,
	): Promise<readonly ModelFile[]>;
	/**
	 * Cells as the model's description orders or names them; throws `model.bad_input` naming row and column,
	 * `model.no_personal` or `model.clustered` as `artifacts` does.
	 */
	predict(
		params: { job: string; rows: PredictedRow[]; personal?: boolean | undefined },
		context: CallContext,
	): Promise<Predictions>;
}

export interface QueryService {
	/** Charges the data set's budget, then answers. Throws `query.invalid`, `data.not_found`, `budget.exceeded`. */
	ask(params: { dataset: string; query: JsonObject }, context: CallContext): Promise<LocalAnswer>;
	/** Several queries by the exponential mechanism, one epsilon divided over them. Throws as `ask` does. */
	release(params: { dataset: string; release: JsonObject }, context: CallContext): Promise<LocalRelease>;
}

export interface TuningService {
	/** Throws `job.invalid`, `tuning.unsupported`, `tuning.unreachable_target`, `data.not_found`, `budget.exceeded`. */
	start(params: { spec: JsonObject; tuning: JsonObject }, context: CallContext): Promise<TuningView>;
	/** Throws `tuning.not_found`. */
	show(params: { tuning: string }): Promise<TuningView>;
}

export interface BudgetService {
	/** All data sets', or one account's with its charges. Throws `budget.not_found`. */
	show(params: { dataset?: string | undefined }, context: CallContext): Promise<Budget[]>;
	/** Every account, each after the one above it. */
	tree(context: CallContext): Promise<BudgetAccount[]>;
	/** Throws `budget.below_spent` when the new limit is under what is spent. */
	set(params: BudgetLimits, context: CallContext): Promise<Budget>;
	/** The changes below throw `budget.not_found` for an unknown account, and where a rule of the tree forbids them. */
	open(params: BudgetOpening, context: CallContext): Promise<BudgetAccount>;
	place(params: { account: string; parent: string }, context: CallContext): Promise<BudgetAccount>;
	delegate(
		params: { account: string; epsilon: number; delta: number },
		context: CallContext,
	): Promise<BudgetAccount>;
	transfer(params: BudgetTransfer, context: CallContext): Promise<BudgetAccount[]>;
	freeze(params: { account: string; reason: string }, context: CallContext): Promise<BudgetAccount>;
	unfreeze(params: { account: string }, context: CallContext): Promise<BudgetAccount>;
	expire(params: { account: string; expiresAt: string }, context: CallContext): Promise<BudgetAccount>;
	renew(params: { account: string }, context: CallContext): Promise<BudgetAccount>;
	/** Without `epsilon` the analyst's limit is lifted. */
	limit(
		params: { account: string; analyst: string; epsilon?: number | undefined },
		context: CallContext,
	): Promise<BudgetAccount>;
	report(params: BudgetReportQuery, context: CallContext): Promise<BudgetReport>;
	/** What is said of a data set's budget to people who may not see it, and what proofs about it are made of. */
	state(params: BudgetStatementRequest, context: CallContext): Promise<StatedBudget>;
	clock(context: CallContext): Promise<BudgetTime>;
	confirmClock(context: CallContext): Promise<BudgetTime>;
	/** Replays the journal against what was executed. */
	audit(context: CallContext): Promise<BudgetAudit>;
}

/** Planning and auditing: computed on a worker thread, nothing charged. */
export interface PrivacyService {
	plan(
		params: z.output<typeof privacy.planRequest>,
		context: CallContext,
	): Promise<z.input<typeof privacy.allocation>>;
	/** Throws `data.not_found`, as `forecast` and `audit` do. */
	cost(
		params: z.output<typeof privacy.roundsRequest>,
		context: CallContext,
	): Promise<z.input<typeof privacy.cost>>;
	forecast(
		params: z.output<typeof privacy.forecastRequest>,
		context: CallContext,
	): Promise<z.input<typeof privacy.forecastView>>;
	/** The forecasts of all data sets that have an end. */
	exhaustion(
		params: { windowDays: number },
		context: CallContext,
	): Promise<z.input<typeof privacy.exhaustion>>;
	optimize(
		params: z.output<typeof privacy.optimizeRequest>,
		context: CallContext,
	): Promise<z.input<typeof privacy.optimization>>;
	/** Throws `job.invalid`, `audit.unsupported`; a violation is a result, not an error. */
	audit(
		params: z.output<typeof privacy.auditRequest>,
		context: CallContext,
	): Promise<z.input<typeof privacy.auditView>>;
}

/** Opening what was sealed to the federation. Throws `federation.none` outside of one. */
export interface OpeningService {
	/** Throws `keys.none`, `seal.*`. */
	request(params: SealedHeadingParameters, context: CallContext): OpeningView;
	/** Throws `opening.not_found`, as `approve` and `reject` do. */
	withdraw(params: { request: string }, context: CallContext): OpeningView;
	list(context: CallContext): { own: OpeningView[]; waiting: OpeningRequest[] };
	approve(params: { request: string }, context: CallContext): Promise<OpeningRequest>;
	reject(params: { request: string; reason?: string | undefined }, context: CallContext): OpeningRequest;
	/** Newest first. */
	log(context: CallContext): Promise<KeyUseView[]>;
}

interface PeerService {
	list(context: CallContext): Promise<PeerView[]>;
}

export interface TrainerService {
	/** Throws `trainer.exists`, `trainer.unreadable_code`. */
	add(params: {
		name: string;
		folder: string;
		start?: { command: string[]; directory: string } | undefined;
	}): Promise<TrainerView>;
	list(): Promise<TrainerView[]>;
	/** Throws `trainer.not_clipped`, `trainer.away`. */
	check(params: { name: string }): Promise<{ readonly norm: number; readonly largest: number }>;
	/** Throws `trainer.not_found`, as `remove` does. */
	show(params: { name: string }): Promise<TrainerView>;
	remove(params: { name: string }): Promise<void>;
}

/** Everything the daemon brings to `createRpcServer`. */
export interface Services {
	readonly node: NodeService;
	readonly federation: FederationService;
	readonly auditLog: AuditLog;
	readonly auditProofs: AuditProofService;
	readonly keys: KeyService;
	readonly data: DataService;
	readonly jobs: JobService;
	readonly models: ModelService;
	readonly evaluations: EvaluationService;
	readonly forecasts: ForecastService;
	readonly inbox: InboxService;
	readonly queries: QueryService;
	readonly train: TrainService;
	readonly budgets: BudgetService;
	readonly privacy: PrivacyService;
	/** Loaded when first needed. */
	readonly controls: () => Promise<ControlService>;
	readonly alerts: () => Promise<AlertService>;
	readonly registers: RegisterService;
	readonly reports: ReportService;
	readonly trainers: TrainerService;
	readonly tuning: TuningService;
	readonly mlflow: () => Promise<MlflowService>;
	readonly openings: OpeningService;
	readonly peers: PeerService;
}

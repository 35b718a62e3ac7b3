/**
 * The JavaScript interface for running or calling a node: `import { startDaemon, createRpcClient } from
 * "althing"`.
 */
export { AlthingError } from "../crypto/error.ts";
export type { CallContext, Caller, NodeEvent, ProblemDocument, TokenView } from "./api/call.ts";
export type { JsonObject, Role } from "./api/common.ts";
export type {
	Budget,
	BudgetAccount,
	BudgetAudit,
	BudgetLimits,
	BudgetOpening,
	BudgetReport,
	BudgetReportQuery,
	BudgetService,
	BudgetStatementRequest,
	BudgetTime,
	BudgetTransfer,
	StatedBudget,
} from "./api/data/budget.ts";
export type { DataService, Dataset, DatasetDetail } from "./api/data/datasets.ts";
export type { PrivacyService } from "./api/data/privacy.ts";
export type { LocalAnswer, LocalRelease, QueryService } from "./api/data/queries.ts";
export type { TuningService, TuningView } from "./api/data/tuning.ts";
export type {
	KeyUseView,
	OpeningRequest,
	OpeningService,
	OpeningView,
	SealedHeadingParameters,
} from "./api/federation/decryption.ts";
export type {
	CharterFile,
	FederationService,
	FederationSignature,
	FederationView,
	PendingRequest,
} from "./api/federation/membership.ts";
export type { KeyService, KeyStatus } from "./api/federation/thresholdKey.ts";
export type { EvaluationService } from "./api/jobs/evaluation.ts";
export type { ForecastService, JobService } from "./api/jobs/jobService.ts";
export type { JobDetail, JobPlan, JobPlanRequest, JobState, JobSummary, RoundView } from "./api/jobs/jobs.ts";
export type {
	ImportedModel,
	ModelArtifact,
	ModelDetail,
	ModelFile,
	ModelFormat,
	ModelService,
	ModelSummary,
	PredictedRow,
	Predictions,
} from "./api/jobs/models.ts";
export type { TrainerService, TrainerView } from "./api/jobs/trainers.ts";
export type { DoctorReport, NodeStatus, PeerView } from "./api/operations/node.ts";
export type { Services } from "./api/services.ts";
export { type DaemonOptions, startDaemon } from "./daemon/daemon.ts";
export { createRpcClient, type Endpoint, type RpcClient } from "./rpc/client.ts";
export { VERSION } from "./version.ts";

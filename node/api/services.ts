/**
 * The interface between the admin RPC and the rest of the daemon: one service per area. The package exports these types,
 * so their members must stay. Add a member only if a handler calls it. A method that names a `service` needs none,
 * because rpc/serviceCall.ts derives its type.
 */

import type { AuditLog } from "./compliance/auditLog.ts";
import type { AuditProofService } from "./compliance/auditProofs.ts";
import type { ControlService } from "./compliance/controls.ts";
import type { RegisterService } from "./compliance/registers.ts";
import type { ReportService } from "./compliance/reports.ts";
import type { BudgetService } from "./data/budget.ts";
import type { DataService } from "./data/datasets.ts";
import type { FileService } from "./data/files.ts";
import type { OfferService } from "./data/offers.ts";
import type { PassService } from "./data/passes.ts";
import type { PrivacyService } from "./data/privacy.ts";
import type { QueryService } from "./data/queries.ts";
import type { RecoveryService } from "./data/recovery.ts";
import type { TuningService } from "./data/tuning.ts";
import type { OpeningService } from "./federation/decryption.ts";
import type { FederationService } from "./federation/membership.ts";
import type { KeyService } from "./federation/thresholdKey.ts";
import type { ApprovalService } from "./jobs/approvals.ts";
import type { CurveService } from "./jobs/curves.ts";
import type { EvaluationService } from "./jobs/evaluation.ts";
import type { FederatedValidationService } from "./jobs/federatedValidation.ts";
import type { JobReportService } from "./jobs/jobReports.ts";
import type { ForecastService, JobService } from "./jobs/jobService.ts";
import type { JointTrainingService } from "./jobs/jointTraining.ts";
import type { ModelService } from "./jobs/models.ts";
import type { ScheduleService } from "./jobs/schedules.ts";
import type { TrainService } from "./jobs/train.ts";
import type { TrainerService } from "./jobs/trainers.ts";
import type { TrainingService } from "./jobs/trainings.ts";
import type { UploadService } from "./jobs/uploads.ts";
import type { AdvisoryService } from "./operations/advisories.ts";
import type { AlertService } from "./operations/alerts.ts";
import type { DiskService } from "./operations/disk.ts";
import type { InboxService } from "./operations/inbox.ts";
import type { MlflowService } from "./operations/mlflow.ts";
import type { NodeService, PeerService } from "./operations/node.ts";

/**
 * The daemon implements these services, and tests pass fakes. Parameters arrive validated. A service throws
 * an `AlthingError`, whose code determines the HTTP status (http/problems.ts).
 */
export interface Services {
	readonly node: NodeService;
	readonly disk: DiskService;
	readonly federation: FederationService;
	readonly auditLog: AuditLog;
	readonly auditProofs: AuditProofService;
	readonly keys: KeyService;
	readonly data: DataService;
	readonly files: FileService;
	readonly passes: PassService;
	readonly offers: OfferService;
	readonly jobs: JobService;
	readonly curves: CurveService;
	readonly schedules: ScheduleService;
	readonly models: ModelService;
	readonly evaluations: EvaluationService;
	readonly federatedValidations: FederatedValidationService;
	readonly uploads: UploadService;
	readonly forecasts: ForecastService;
	readonly inbox: InboxService;
	readonly approvals: ApprovalService;
	readonly queries: QueryService;
	readonly train: TrainService;
	/** Loaded when first needed. */
	readonly trainings: () => Promise<TrainingService>;
	readonly jointTrainings: JointTrainingService;
	readonly budgets: BudgetService;
	readonly recovery: RecoveryService;
	readonly privacy: PrivacyService;
	/** Loaded when first needed. */
	readonly controls: () => Promise<ControlService>;
	readonly advisories: () => Promise<AdvisoryService>;
	readonly alerts: () => Promise<AlertService>;
	readonly jobReports: () => Promise<JobReportService>;
	readonly registers: RegisterService;
	readonly reports: ReportService;
	readonly trainers: TrainerService;
	readonly tuning: TuningService;
	readonly mlflow: () => Promise<MlflowService>;
	readonly openings: OpeningService;
	readonly peers: PeerService;
}

/** The names of the services that are loaded when first needed. */
export type OnDemandService = {
	[Name in keyof Services]: Services[Name] extends () => unknown ? Name : never;
}[keyof Services];

/** Every method of the admin RPC, and the types that clients and services derive from them. */

import type { z } from "zod";
import type { OnDemandService, Services } from "../../api/services.ts";
import type { Method } from "../registry.ts";
import type { ServicesFor, ServiceTarget } from "../serviceCall.ts";
import { alertMethods } from "./alerts.ts";
import { approvalMethods } from "./approvals.ts";
import { auditLogMethods } from "./auditLog.ts";
import { auditProofMethods } from "./auditProofs.ts";
import { backupMethods } from "./backups.ts";
import { budgetMethods } from "./budgets.ts";
import { controlMethods } from "./controls.ts";
import { curveMethods } from "./curves.ts";
import { dashboardMethods } from "./dashboard.ts";
import { dataMethods } from "./data.ts";
import { diskMethods } from "./disk.ts";
import { evaluationMethods } from "./evaluations.ts";
import { federatedValidationMethods } from "./federatedValidations.ts";
import { federationMethods } from "./federation.ts";
import { fileMethods } from "./files.ts";
import { inboxMethods } from "./inbox.ts";
import { jobMethods } from "./jobs.ts";
import { jointTrainingMethods } from "./jointTraining.ts";
import { keyMethods } from "./keys.ts";
import { mlflowMethods } from "./mlflow.ts";
import { modelMethods } from "./models.ts";
import { nodeMethods } from "./node.ts";
import { offerMethods } from "./offers.ts";
import { openingMethods } from "./openings.ts";
import { privacyMethods } from "./privacy.ts";
import { queryMethods } from "./queries.ts";
import { registerMethods } from "./registers.ts";
import { reportMethods } from "./reports.ts";
import { scheduleMethods } from "./schedules.ts";
import { tokenMethods } from "./tokens.ts";
import { trainMethods } from "./train.ts";
import { trainerMethods } from "./trainers.ts";
import { tuningMethods } from "./tuning.ts";
import { uploadMethods } from "./uploads.ts";

const definitions = [
	...nodeMethods,
	...diskMethods,
	...backupMethods,
	...federationMethods,
	...keyMethods,
	...dataMethods,
	...offerMethods,
	...fileMethods,
	...jobMethods,
	...curveMethods,
	...scheduleMethods,
	...modelMethods,
	...evaluationMethods,
	...federatedValidationMethods,
	...mlflowMethods,
	...trainerMethods,
	...openingMethods,
	...inboxMethods,
	...approvalMethods,
	...queryMethods,
	...trainMethods,
	...jointTrainingMethods,
	...budgetMethods,
	...auditLogMethods,
	...auditProofMethods,
	...privacyMethods,
	...controlMethods,
	...reportMethods,
	...registerMethods,
	...alertMethods,
	...tuningMethods,
	...uploadMethods,
	...tokenMethods,
	...dashboardMethods,
] as const;

/** @public The reference reads the docstrings of parameters and results from this type. */
export type Definition = (typeof definitions)[number];
export type MethodName = Definition["name"];
type Named<Name extends MethodName> = Extract<Definition, { readonly name: Name }>;
/** A method's input parameters. Keys with defaults are optional. */
export type ParamsOf<Name extends MethodName> = z.input<Named<Name>["params"]>;
export type ResultOf<Name extends MethodName> = z.output<Named<Name>["result"]>;

/** What the daemon must provide: the interfaces that handlers use, and the function that each other method names. */
export type RpcServices = Services &
	ServicesFor<Extract<Definition, { readonly target: ServiceTarget }>, OnDemandService>;

/** All methods by name, in the order of the reference documentation. */
export const methods: ReadonlyMap<string, Method> = new Map<string, Method>(
	definitions.map((method) => [method.name, method]),
);

/** The part of the admin RPC that integrations call from inside the daemon. */

import type { z } from "zod";
import type { Assessment } from "#src/compliance/assessment.ts";
import type { requestRecordSchema } from "../../src/compliance/registers/requests.ts";
import type { NodeEvent } from "./call.ts";
import type { WitnessingView } from "./compliance/auditProofs.ts";
import type { CheckView } from "./compliance/automaticChecks.ts";
import type { BudgetAccount } from "./data/budget.ts";
import type { FederationView } from "./federation/membership.ts";
import type { KeyStatus } from "./federation/thresholdKey.ts";
import type { JobDetail, JobSummary } from "./jobs/jobs.ts";
import type { ModelDetail, ModelFile, ModelFormat, ModelSummary } from "./jobs/models.ts";
import type { ScheduleView } from "./jobs/schedules.ts";
import type { Expiry } from "./operations/expiries.ts";
import type { InboxItem } from "./operations/inbox.ts";
import type { NodeStatus, PeerView } from "./operations/node.ts";
import type { NodeResources } from "./operations/resources.ts";

type NoParams = Record<string, never>;

/** The methods that integrations use. A test checks these types against the method registry. */
export interface LocalMethods {
	"audit.checks": { params: NoParams; result: { checks: CheckView[] } };
	"audit.witnesses": { params: NoParams; result: WitnessingView };
	"budget.tree": { params: NoParams; result: { accounts: BudgetAccount[] } };
	"compliance.status": { params: { observe?: boolean }; result: Assessment };
	"data.list": { params: NoParams; result: { datasets: { addedAt: string }[] } };
	"federation.show": { params: NoParams; result: FederationView };
	"inbox.list": { params: NoParams; result: { requests: InboxItem[] } };
	"job.list": { params: { endedLimit?: number }; result: { jobs: JobSummary[] } };
	"job.show": { params: { job: string }; result: JobDetail };
	"keys.show": { params: NoParams; result: KeyStatus };
	"model.list": { params: NoParams; result: { models: ModelSummary[] } };
	"model.show": { params: { job: string }; result: ModelDetail };
	"node.expiries": { params: NoParams; result: { expiries: Expiry[] } };
	"node.resources": { params: NoParams; result: NodeResources };
	"node.status": { params: NoParams; result: NodeStatus };
	"peer.list": { params: NoParams; result: { peers: PeerView[] } };
	"request.list": { params: NoParams; result: { requests: z.output<typeof requestRecordSchema>[] } };
	"schedule.list": { params: NoParams; result: { schedules: ScheduleView[] } };
}

/** The admin RPC without a socket or token. It allows and reveals exactly what a token of the same role would. */
export interface LocalRpc {
	call<Name extends keyof LocalMethods>(
		name: Name,
		params: LocalMethods[Name]["params"],
	): Promise<LocalMethods[Name]["result"]>;
	events(
		signal: AbortSignal,
		filter?: { after?: number | undefined; job?: string | undefined },
	): AsyncGenerator<NodeEvent, void, void>;
	modelFiles(params: { model: string; format: ModelFormat }): Promise<readonly ModelFile[]>;
}

/** The list of pages, in navigation order. */

import type { ComponentType } from "preact";
import type { Route } from "../route.ts";
import type { MethodName } from "../rpc/types.ts";
import { Alerts } from "./alerts/Alerts.tsx";
import { Approvals } from "./approvals/Approvals.tsx";
import { AuditLog } from "./audit/AuditLog.tsx";
import { Budgets } from "./budgets/Budgets.tsx";
import { Charter } from "./charter/Charter.tsx";
import { Compare } from "./compare/Compare.tsx";
import { Compliance } from "./compliance/Compliance.tsx";
import { Datasets } from "./datasets/Datasets.tsx";
import { Jobs } from "./jobs/Jobs.tsx";
import { Models } from "./models/Models.tsx";
import { NewJob } from "./newJob/NewJob.tsx";
import { NodePage } from "./node/NodePage.tsx";
import { Peers } from "./node/Peers.tsx";
import { Overview } from "./overview/Overview.tsx";
import { Registers } from "./registers/Registers.tsx";
import { Requests } from "./requests/Requests.tsx";
import { Rules } from "./rules/Rules.tsx";

export interface PageEntry {
	/** The first segment of the page's address. The view receives the rest. */
	readonly path: string;
	readonly title: string;
	/** The page is offered only to roles that may call this method. */
	readonly needs: MethodName;
	readonly view: ComponentType<Route>;
}

const home: PageEntry[] = [{ path: "", title: "Overview", needs: "node.status", view: Overview }];

const privacy: PageEntry[] = [
	{ path: "requests", title: "Requests", needs: "inbox.list", view: Requests },
	{ path: "approvals", title: "Standing approvals", needs: "approval.list", view: Approvals },
	{ path: "budgets", title: "Budgets", needs: "budget.tree", view: Budgets },
	{ path: "compliance", title: "Compliance", needs: "compliance.status", view: Compliance },
	{ path: "registers", title: "Registers", needs: "request.list", view: Registers },
	{ path: "charter", title: "Charter", needs: "federation.show", view: Charter },
	{ path: "rules", title: "Rules", needs: "federation.rules", view: Rules },
];

const learning: PageEntry[] = [
	{ path: "datasets", title: "Datasets", needs: "data.offers", view: Datasets },
	{ path: "jobs", title: "Jobs", needs: "job.list", view: Jobs },
	{ path: "compare", title: "Compare", needs: "job.show", view: Compare },
	{ path: "models", title: "Models", needs: "model.list", view: Models },
	{ path: "new-job", title: "New job", needs: "job.check", view: NewJob },
];

const operations: PageEntry[] = [
	{ path: "node", title: "Node", needs: "node.resources", view: NodePage },
	{ path: "peers", title: "Peers", needs: "peer.list", view: Peers },
	{ path: "alerts", title: "Alerts", needs: "alert.list", view: Alerts },
	{ path: "audit", title: "Audit log", needs: "audit.entries", view: AuditLog },
];

export const pageGroups: readonly { readonly title?: string; readonly pages: readonly PageEntry[] }[] = [
	{ pages: home },
	{ title: "Privacy", pages: privacy },
	{ title: "Learning", pages: learning },
	{ title: "Operations", pages: operations },
];

/** The parts of a node that the compliance controls observe and write to. */

import type { TokenView } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { CheckWatch } from "../../audit/checkWatch.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import type { Store } from "../../store/index.ts";

export interface ControlParts {
	readonly directory: string;
	readonly store: Store;
	readonly tokens: { list(): TokenView[]; isLive(tokenId: string): boolean };
	readonly datasets: Pick<Datasets, "list" | "get" | "requireUnchanged">;
	/** An audit logs its own result, and tells the watch of a failure. */
	readonly audits: { auditNew(signal: AbortSignal): Promise<unknown> };
	readonly watch: Pick<CheckWatch, "run" | "hasFailed">;
	readonly network: () => Pick<Libp2pNetwork, "encryption" | "request" | "peers"> | undefined;
	readonly runningJobs: () => number;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
}

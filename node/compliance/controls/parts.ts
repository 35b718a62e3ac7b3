/** The parts of a node that the compliance controls observe and write to. */

import type { TokenView } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import type { Store } from "../../store/index.ts";

export interface ControlParts {
	readonly directory: string;
	readonly store: Store;
	readonly tokens: { list(): TokenView[]; isLive(tokenId: string): boolean };
	readonly datasets: Pick<Datasets, "list" | "get" | "requireUnchanged">;
	readonly budgets: { audit(): Promise<unknown> };
	readonly network: () => Pick<Libp2pNetwork, "encryption" | "request" | "peers"> | undefined;
	readonly runningJobs: () => number;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	readonly log: Pick<Logger, "warn">;
}

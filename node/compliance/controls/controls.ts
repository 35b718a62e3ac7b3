/**
 * The controls as a part of the daemon. Catalogs and checks are loaded some seconds after the start, or when first
 * asked for. From then on they are assessed when the log has grown, when something expires, and every hour.
 */

import { setTimeout as delay } from "node:timers/promises";
import type { TokenView } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { ControlService } from "../../api/compliance/controls.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import type { Store } from "../../store/index.ts";
import type { ControlOffice } from "./office.ts";

/** Between two passes, so that one takes in the entries of many rounds. */
const PAUSE_MS = 10_000;
const LONGEST_SLEEP_MS = 3_600_000;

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

export interface Controls {
	office(): Promise<ControlService>;
	stop(): Promise<void>;
}

export function startControls(parts: ControlParts, pauseMs = PAUSE_MS): Controls {
	const { audit } = parts.store;
	const stopping = new AbortController();
	const { signal } = stopping;
	let loaded: Promise<ControlOffice> | undefined;
	const office = () => {
		loaded ??= import("./office.ts").then(({ ControlOffice }) => new ControlOffice(parts, signal));
		return loaded;
	};

	async function pass(): Promise<void> {
		await delay(pauseMs, undefined, { signal });
		const { monitor } = await office();
		const { size } = audit;
		await monitor.refresh(false);
		const due = new AbortController();
		const sleepMs = Math.min(LONGEST_SLEEP_MS, Math.max(0, monitor.nextDeadlineMs - Date.now()));
		const timer = setTimeout(() => due.abort(), sleepMs);
		await audit.grownBeyond(size, AbortSignal.any([signal, due.signal]));
		clearTimeout(timer);
	}

	async function watch(): Promise<void> {
		while (!signal.aborted)
			await pass().catch((error: unknown) => {
				if (!signal.aborted) parts.log.warn({ err: error }, "the controls were not assessed");
			});
	}

	const watching = watch();
	return {
		office,
		async stop() {
			stopping.abort();
			await watching;
			await (await loaded)?.monitor.settled();
		},
	};
}

/**
 * Runs continuous compliance monitoring in the daemon. Catalogs and checks load lazily. Controls are
 * reassessed when the log grows, when something expires, and every hour.
 */

import { setTimeout as delay } from "node:timers/promises";
import { reportedByWatch } from "../../audit/checkWatch.ts";
import type { LocalControlService } from "./controlService.ts";
import type { ControlParts } from "./parts.ts";

/** The pause between passes, so that one pass covers many rounds. */
const PAUSE_MS = 10_000;
const LONGEST_SLEEP_MS = 3_600_000;

export interface Controls {
	office(): Promise<LocalControlService>;
	stop(): Promise<void>;
}

export function startControls(parts: ControlParts, pauseMs = PAUSE_MS): Controls {
	const { audit } = parts.store;
	const stopping = new AbortController();
	const { signal } = stopping;
	let loaded: Promise<LocalControlService> | undefined;
	const load = async () => (await import("./controlService.ts")).LocalControlService.open(parts, signal);
	const office = () => {
		loaded ??= parts.watch.run("controls", load, signal).catch((error: unknown) => {
			loaded = undefined;
			throw error;
		});
		return loaded;
	};

	async function pass(): Promise<void> {
		await delay(pauseMs, undefined, { signal });
		const { monitor } = await office();
		const { size } = audit;
		await monitor.refresh(false);
		const due = new AbortController();
		const sleepMs = Math.min(LONGEST_SLEEP_MS, Math.max(0, monitor.dueInMs));
		const timer = setTimeout(() => due.abort(), sleepMs);
		await audit.grownBeyond(size, AbortSignal.any([signal, due.signal]));
		clearTimeout(timer);
	}

	async function watch(): Promise<void> {
		while (!signal.aborted) await pass().catch(reportedByWatch);
	}

	const watching = watch();
	return {
		office,
		async stop() {
			stopping.abort();
			await watching;
			await (await loaded?.catch(reportedByWatch))?.monitor.settled();
		},
	};
}

/** Loads alerting lazily, after startup or on first use, and runs its timer. */
import { setTimeout as delay } from "node:timers/promises";
import type { Alerts } from "./alerts.ts";

const TICK_MS = 1000;
const TICK_WITHOUT_ROUTES_MS = 10_000;
const AFTER_FAILURE_MS = 60_000;

export function startAlerts(...[routes, parts]: Parameters<typeof Alerts.open>) {
	let loaded: Promise<Alerts> | undefined;
	const load = () => {
		loaded ??= import("./alerts.ts")
			.then(({ Alerts }) => Alerts.open(routes, parts))
			.catch((error: unknown) => {
				loaded = undefined;
				throw error;
			});
		return loaded;
	};
	/** Rejects when the signal aborts, as does {@link run}. */
	async function pauseAfter(err: unknown): Promise<void> {
		parts.signal.throwIfAborted();
		parts.log.warn({ err }, "alerts could not be started. The node tries again in a minute");
		await delay(AFTER_FAILURE_MS, undefined, { signal: parts.signal });
	}
	async function run(): Promise<void> {
		const tickMs = routes.length > 0 ? TICK_MS : TICK_WITHOUT_ROUTES_MS;
		try {
			for (;;) {
				await delay(tickMs, undefined, { signal: parts.signal });
				await load().then((alerts) => alerts.tick(), pauseAfter);
			}
		} finally {
			await (await loaded)?.settled();
		}
	}
	return { load, run };
}

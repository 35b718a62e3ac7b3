/** Loads alerting lazily, after startup or on first use, and runs its timer. */
import { setTimeout as delay } from "node:timers/promises";
import type { Alerts } from "./alerts.ts";

const TICK_MS = 1000;
const TICK_WITHOUT_ROUTES_MS = 10_000;

export function startAlerts(...[routes, parts]: Parameters<typeof Alerts.open>) {
	let loaded: Promise<Alerts> | undefined;
	const load = () => {
		loaded ??= import("./alerts.ts").then(({ Alerts }) => Alerts.open(routes, parts));
		return loaded;
	};
	/** Rejects when the signal aborts. */
	async function run(): Promise<void> {
		const tickMs = routes.length > 0 ? TICK_MS : TICK_WITHOUT_ROUTES_MS;
		try {
			for (;;) {
				await delay(tickMs, undefined, { signal: parts.signal });
				(await load()).tick();
			}
		} finally {
			await (await loaded)?.settled();
		}
	}
	return { load, run };
}

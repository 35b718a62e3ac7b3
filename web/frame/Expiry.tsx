/** Reports user activity to the node, warns before the session expires, and then clears the screen. */
import { useLayoutEffect, useState } from "preact/hooks";
import { Notice } from "../components/index.ts";
import { send } from "../rpc/call.ts";
import { endSession } from "../rpc/session.ts";
import type { SessionView } from "../rpc/types.ts";

const TICK_MS = 5_000;
const REPORT_MS = 30_000;
const WARNING_MS = 60_000;
const INPUTS = ["pointerdown", "click", "keydown", "wheel"];

const LIMITS = {
	idle: {
		warning: "You will be signed out within a minute. Press a key or click to stay signed in.",
		end: "You were signed out due to inactivity.",
	},
	lifetime: {
		warning: "This session expires within a minute.",
		end: "Your session has expired.",
	},
};

export function Expiry({ session }: { readonly session: SessionView }) {
	const [warning, setWarning] = useState<string | undefined>(undefined);
	useLayoutEffect(() => watchExpiry(session, setWarning), [session]);
	return warning && <Notice tone="warning">{warning}</Notice>;
}

/** @returns a function that stops watching */
function watchExpiry(first: SessionView, warn: (warning: string | undefined) => void): () => void {
	const nextEnd = ({ idleInMs, expiresInMs }: SessionView) => ({
		atMs: Date.now() + Math.min(idleInMs, expiresInMs),
		...LIMITS[idleInMs < expiresInMs ? "idle" : "lifetime"],
	});
	let next = nextEnd(first);
	let reportedAtMs = Date.now();
	const isNear = () => next.atMs - Date.now() < WARNING_MS;

	async function ask(method: "GET" | "POST", path: string): Promise<void> {
		try {
			next = nextEnd(await (await send(path, { method, signal: AbortSignal.timeout(TICK_MS) })).json());
		} catch {
			// If the node is unreachable, the last known deadline applies.
		}
		if (Date.now() >= next.atMs) endSession(next.end);
		warn(isNear() ? next.warning : undefined);
	}

	function onInput(): void {
		if (Date.now() - reportedAtMs < REPORT_MS) return;
		reportedAtMs = Date.now();
		void ask("POST", "/dashboard/activity");
	}

	// Ask the node first, because the user may be active in another tab.
	const tick = setInterval(() => isNear() && ask("GET", "/dashboard/session"), TICK_MS);
	for (const type of INPUTS) addEventListener(type, onInput, { passive: true });
	return () => {
		clearInterval(tick);
		for (const type of INPUTS) removeEventListener(type, onInput);
	};
}

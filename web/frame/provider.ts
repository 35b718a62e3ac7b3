/** The browser's part of a sign-in with OpenID Connect. The sign-in's secret never leaves this tab's origin. */
import { send } from "../rpc/call.ts";
import type { SessionView } from "../rpc/types.ts";

const STORED = "althing.sign-in";

/** @throws RpcError */
export async function goToProvider(): Promise<void> {
	const { url, secret } = await (await send("/dashboard/sign-in", { method: "POST" })).json();
	sessionStorage.setItem(STORED, JSON.stringify({ secret, hash: location.hash }));
	location.assign(url);
}

/**
 * Completes the sign-in that this tab began, and returns to the page where it began.
 * @returns undefined unless the provider has just redirected here
 */
export function returnFromProvider(): Promise<SessionView> | undefined {
	const query = location.search;
	if (!new URLSearchParams(query).has("state")) return undefined;
	const begun = sessionStorage.getItem(STORED);
	sessionStorage.removeItem(STORED);
	const { secret, hash = "" } = JSON.parse(begun ?? "{}") as { secret?: string; hash?: string };
	// Keep the code out of the history.
	history.replaceState(null, "", location.pathname + hash);
	dispatchEvent(new HashChangeEvent("hashchange"));
	// Someone else's redirect must not disturb this tab's session.
	if (secret === undefined) return undefined;
	return send("/dashboard/callback", { method: "POST", secret, json: { query } }).then((answer) =>
		answer.json(),
	);
}

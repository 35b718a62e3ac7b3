/**
 * Obtains a tab's session from a sign-in link, a personal token, the OpenID provider, before a reload, or another
 * tab. The session's secret is kept in `sessionStorage`, which, unlike a cookie, is scoped to one port and ends
 * with the tab.
 */
import { effect } from "@preact/signals";
import { send } from "../rpc/call.ts";
import { RpcError } from "../rpc/error.ts";
import { endSession, session, whySignedOut } from "../rpc/session.ts";
import type { SessionView } from "../rpc/types.ts";
import { returnFromProvider } from "./provider.ts";

const STORED = "althing.session";
const LINK = /^#link=([\w-]*)/;
const OTHER_TABS_MS = 3_000;
/** The sign-in form appears after this time, although a busy tab may still offer its session. */
const FORM_DELAY_MS = 300;
const NOT_SIGNED_IN = "You are not signed in.";
const SIGNED_OUT = "You have signed out.";

type TabMessage = { kind: "wanted" } | { kind: "offered" | "ended"; secret: string };
const tabs = new BroadcastChannel(STORED);
const tellTabs = (message: TabMessage) => tabs.postMessage(message);

export async function signIn(): Promise<void> {
	// A new link pasted into this tab changes only the fragment.
	addEventListener("hashchange", () => LINK.test(location.hash) && location.reload());
	const link = LINK.exec(location.hash)?.[1];
	if (link !== undefined) history.replaceState(null, "", "#/");
	const opened =
		returnFromProvider() ?? (link === undefined ? resume() : present("/dashboard/session", link));
	try {
		session.value = await opened;
	} catch (thrown) {
		return endSession(RpcError.from(thrown).message);
	}
	if (session.value === undefined) return endSession(NOT_SIGNED_IN);

	whySignedOut.value = undefined;
	effect(() => {
		if (session.value === undefined) sessionStorage.removeItem(STORED);
		else sessionStorage.setItem(STORED, session.value.secret);
	});
	tabs.onmessage = ({ data }: MessageEvent<TabMessage>) => {
		const own = session.value?.secret;
		if (data.kind === "wanted" && own !== undefined) tellTabs({ kind: "offered", secret: own });
		if (data.kind === "ended" && data.secret === own) endSession(SIGNED_OUT);
	};
}

/**
 * Exchanges a personal token for a session. The reload discards the token and all that a previous user left in
 * this tab's memory, and tells a password manager that the sign-in succeeded.
 * @throws RpcError
 */
export async function signInWithToken(token: string): Promise<void> {
	const { secret } = await present("/dashboard/token", token);
	sessionStorage.setItem(STORED, secret);
	location.reload();
}

async function present(path: string, secret: string): Promise<SessionView> {
	return (await send(path, { method: "POST", secret })).json();
}

/** Continues the session of this tab or of another, if there is one. */
async function resume(): Promise<SessionView | undefined> {
	const secret = sessionStorage.getItem(STORED) ?? (await askOtherTabs());
	if (secret === undefined) return undefined;
	return present("/dashboard/activity", secret).catch((thrown) => {
		if (RpcError.from(thrown).status === 401) sessionStorage.removeItem(STORED);
		throw thrown;
	});
}

function askOtherTabs(): Promise<string | undefined> {
	return new Promise((resolve) => {
		const form = setTimeout(() => endSession(NOT_SIGNED_IN), FORM_DELAY_MS);
		tabs.onmessage = ({ data }: MessageEvent<TabMessage>) => {
			if (data.kind !== "offered") return;
			clearTimeout(form);
			resolve(data.secret);
		};
		tellTabs({ kind: "wanted" });
		setTimeout(() => resolve(undefined), OTHER_TABS_MS);
	});
}

/** Signs out all tabs immediately, even if the node is unreachable. */
export function signOut({ secret }: SessionView): void {
	endSession(SIGNED_OUT);
	tellTabs({ kind: "ended", secret });
	send("/dashboard/session", { method: "DELETE", secret }).catch(() => undefined);
}

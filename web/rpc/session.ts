/** The current session. */
import { signal } from "@preact/signals";
import { ownsData } from "../../node/api/roles.ts";
import type { MethodName, SessionView } from "./types.ts";

export const session = signal<SessionView | undefined>(undefined);
/** The reason that the user is signed out, once it is known. */
export const whySignedOut = signal<string | undefined>(undefined);

/** The node's sentence, while the token behind the session is about to expire. */
export const tokenWarning = signal<string | undefined>(undefined);

export function endSession(reason: string): void {
	whySignedOut.value ??= reason;
	session.value = undefined;
}

/** Whether the role may call a method. This only affects display: the node authorizes every call. */
export function may(method: MethodName): boolean {
	return session.value?.methods.includes(method) ?? false;
}

/** Whether the role gets exact values of this organization's records. This too only affects display. */
export function seesExactValues(): boolean {
	return ownsData(session.value?.role);
}

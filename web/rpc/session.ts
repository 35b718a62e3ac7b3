/** Who is signed in. */
import { signal } from "@preact/signals";
import type { MethodName, Role } from "./types.ts";

export interface Session {
	/** Sent as a bearer token. */
	readonly secret: string;
	readonly tokenName: string;
	readonly role: Role;
	/** Those that the role may call. */
	readonly methods: readonly string[];
}

export const session = signal<Session | undefined>(undefined);
/** Why there is no session, once that is known. */
export const whySignedOut = signal<string | undefined>(undefined);

export function endSession(reason: string): void {
	whySignedOut.value ??= reason;
	session.value = undefined;
}

/** Whether the role may call a method. Only for what is shown: the node checks every call. */
export function may(method: MethodName): boolean {
	return session.value?.methods.includes(method) ?? false;
}

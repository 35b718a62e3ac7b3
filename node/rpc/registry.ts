/**
 * The registry of admin RPC methods: one definition yields the endpoint, the permission
 * check, validation, the typed client and the OpenAPI document.
 *
 * ```ts
 * defineMethod({
 *   name: "job.show", summary: "Show one job", roles: ["auditor"],
 *   params: z.strictObject({ job: z.string() }), result: schemas.jobDetail,
 *   errors: ["job.not_found"],
 *   handler: (context, params) => context.services.jobs.show(params, context),
 * })
 * ```
 */

import type { z } from "zod";
import type { CallContext, Caller } from "../api/call.ts";
import type { Role } from "../api/common.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { ListedSession } from "../api/operations/sessions.ts";
import type { Services } from "../api/services.ts";
import type { TokenStore } from "./tokens.ts";

/** The dashboard's sign-in links and sessions. */
export interface DashboardService {
	link(
		caller: Caller,
		request: { role?: Role | undefined; origin?: string | undefined },
	): Promise<{ url: string; role: Role; expiresAt: string }>;
	/** Where people sign in with a token. Undefined if they cannot; without `url` if no port is fixed. */
	tokenSignIn(): { url?: string } | undefined;
	sessions(): ListedSession[];
	/** Ends the sessions with this ID or identity. Throws `dashboard.session_not_found`. */
	revoke(id: string): Promise<ListedSession[]>;
	/** Checks the sign-in with OpenID Connect, if it is configured. */
	checks(): Promise<DoctorReport["checks"]>;
}

/** A handler's context: the call, the daemon's services and the token store. */
export interface MethodContext extends CallContext {
	readonly services: Services;
	readonly tokens: TokenStore;
	/** Absent in calls from within the daemon. */
	readonly dashboard?: DashboardService;
}

export interface Method<
	Name extends string = string,
	Params extends z.ZodType = z.ZodType,
	Result extends z.ZodType = z.ZodType,
> {
	/** `area.verb`, served at `POST /rpc/v1/<name>`. */
	readonly name: Name;
	readonly summary: string;
	/** The roles that may call the method in addition to `admin`, which may call every method. */
	readonly roles: readonly Exclude<Role, "admin">[];
	/** Refuses dashboard sessions, because the method grants access that would outlast the session. */
	readonly needsToken?: boolean;
	/** A strict object: unknown keys are refused. */
	readonly params: Params;
	/** Data scientists and auditors get only the fields that visibility/allowList.ts lists. */
	readonly result: Result;
	/** The method's error codes, in addition to those that all methods share. */
	readonly errors?: readonly string[];
	/** Overrides the server's default time limit. The methods of api/untimedMethods.ts have none. */
	readonly timeoutMs?: number;
	handler(context: MethodContext, params: z.output<Params>): Promise<z.input<Result>>;
}

/** Declares a method. This function exists only for type inference. */
export function defineMethod<const Name extends string, Params extends z.ZodType, Result extends z.ZodType>(
	method: Method<Name, Params, Result>,
): Method<Name, Params, Result> {
	return method;
}

/** True when a token of `role` may call `method`. */
export function permits(method: Pick<Method, "roles">, role: Role): boolean {
	return role === "admin" || method.roles.includes(role);
}

/**
 * The registry of admin RPC methods. One declaration yields the endpoint, the permission check, validation, the call of
 * the service and its type, the typed client and the OpenAPI document. This method calls `services.jobs.status`:
 *
 * ```ts
 * defineMethod({
 *   name: "job.status", summary: "Show a job's current round", roles: ["auditor"],
 *   params: z.strictObject({ job: z.string() }), result: jobStatus,
 *   errors: ["job.not_found"],
 *   service: "jobs",
 * })
 * ```
 */

import type { z } from "zod";
import type { CallContext, Caller } from "../api/call.ts";
import type { Role } from "../api/common.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { ListedSession } from "../api/operations/sessions.ts";
import type { Services } from "../api/services.ts";
import { callService, type ServiceTarget } from "./serviceCall.ts";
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

interface Declaration<Name extends string, Params extends z.ZodType, Result extends z.ZodType> {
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
	/** Overrides the server's limit on the size of the request. */
	readonly bodyBytes?: number;
}

export interface Method<
	Name extends string = string,
	Params extends z.ZodType = z.ZodType,
	Result extends z.ZodType = z.ZodType,
	Target extends ServiceTarget | undefined = ServiceTarget | undefined,
> extends Declaration<Name, Params, Result> {
	/** Undefined if the method has a handler of its own. */
	readonly target: Target;
	handler(context: MethodContext, params: z.output<Params>): Promise<z.input<Result>>;
}

/**
 * A method that one function of a service answers. The function takes `(params, context)`, or only `(context)` if the
 * method has no parameters. It returns the result, or nothing if the result has no fields.
 */
interface ServiceChoice<Service, Operation, ResultKey> {
	/** A key of the services that node/daemon/services.ts assembles. */
	readonly service: Service;
	/** The function's name. Defaults to the verb of the method's name. */
	readonly operation?: Operation;
	/** The only field of the result, if the function returns that field's value. */
	readonly resultKey?: ResultKey;
	readonly handler?: never;
}

/** A method that combines services, or that changes their arguments or results. */
interface HandlerChoice<Params, Result> {
	readonly service?: never;
	handler(context: MethodContext, params: z.output<Params>): Promise<z.input<Result>>;
}

type Verb<Name> = Name extends `${string}.${infer Rest}` ? Rest : never;

/** Declares a method. Give it either a `service` or a `handler`. */
export function defineMethod<
	const Name extends string,
	Params extends z.ZodType,
	Result extends z.ZodType,
	const Service extends string = never,
	const Operation extends string = Verb<Name>,
	const ResultKey extends string = never,
>(
	declaration: Declaration<Name, Params, Result> &
		(ServiceChoice<Service, Operation, ResultKey> | HandlerChoice<Params, Result>),
): Method<
	Name,
	Params,
	Result,
	[Service] extends [never] ? undefined : ServiceTarget<Service, Operation, ResultKey>
>;
export function defineMethod(
	declaration: Declaration<string, z.ZodType, z.ZodType> &
		(ServiceChoice<string, string, string> | HandlerChoice<z.ZodType, z.ZodType>),
): Method {
	if (declaration.service === undefined) return { ...declaration, target: undefined };

	const { service, operation = declaration.name.split(".")[1]!, resultKey, ...common } = declaration;
	const method = { ...common, target: { service, operation, resultKey } };
	return { ...method, handler: (context, params) => callService(method, context, params) };
}

/** True when a token of `role` may call `method`. */
export function permits(method: Pick<Method, "roles">, role: Role): boolean {
	return role === "admin" || method.roles.includes(role);
}

/** Calls a method inside the daemon as a part of someone's call, with that caller's role and in that caller's name. */
import { explainIssues } from "../../src/yaml/issues.ts";
import type { CallContext } from "../api/call.ts";
import { invalidParams } from "./app.ts";
import type { CallEntries } from "./auditEntries.ts";
import { refuseRole } from "./http/access.ts";
import type { ServedRpc } from "./localRpc.ts";
import { type MethodName, methods } from "./methods/index.ts";
import { visibleResult } from "./visibility/visibility.ts";

/**
 * The call is validated, recorded and answered as if it had come over HTTP.
 * @throws AlthingError `rpc.forbidden`, `rpc.invalid_params`, and the method's errors
 */
export async function callOnBehalf(
	{ services, tokens, calls }: Pick<ServedRpc, "services" | "tokens"> & { readonly calls: CallEntries },
	{ caller, signal }: CallContext,
	name: MethodName,
	params: unknown,
): Promise<unknown> {
	const method = methods.get(name)!;
	refuseRole(caller, method);
	const given = asJson(params);
	const { success, data, error } = method.params.safeParse(given);
	if (!success) throw invalidParams(name, explainIssues(method.params, given, error));

	await calls.logCall(caller, name);
	const result = await method.handler({ caller, signal, services, tokens }, data);
	return asJson(visibleResult(method, result, caller.role));
}

function asJson(value: unknown): unknown {
	return JSON.parse(JSON.stringify(value));
}

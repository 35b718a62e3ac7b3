/**
 * Calls the admin RPC from inside the daemon. These calls are not recorded in the audit log; data that leaves
 * the node is.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { Role } from "../api/common.ts";
import type { LocalMethods, LocalRpc } from "../api/localRpc.ts";
import type { Services } from "../api/services.ts";
import type { EventHub } from "../rpc/events.ts";
import { methods } from "../rpc/methods/index.ts";
import { type Method, permits } from "../rpc/registry.ts";
import type { TokenStore } from "../rpc/tokens.ts";
import { visibleEvents, visibleResult } from "../rpc/visibility/visibility.ts";

export interface ServedRpc {
	readonly services: Services;
	readonly tokens: TokenStore;
	readonly events: EventHub;
}

export function localRpc({ services, tokens, events }: ServedRpc, role: Role, signal: AbortSignal): LocalRpc {
	const context = { caller: { tokenId: "", tokenName: "integration", role }, signal, services, tokens };
	function permitted(name: string): Method {
		const method = methods.get(name);
		if (method !== undefined && permits(method, role)) return method;
		throw new AlthingError("rpc.forbidden", `The role ${role} may not use ${name}.`, { role });
	}
	return {
		async call(name, params) {
			const method = permitted(name);
			const whole = await method.handler(context, method.params.parse(params));
			return visibleResult(method, whole, role) as LocalMethods[typeof name]["result"];
		},
		events: (until, filter) => visibleEvents(events.follow(until, filter), context),
		async modelFiles(params) {
			permitted("model.export");
			return services.models.artifacts(params, context);
		},
	};
}

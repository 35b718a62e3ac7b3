/** Applies the allow-list. Every result and event passes here, whether it goes over HTTP or to an integration. */

import type { NodeEvent } from "../../api/call.ts";
import type { Role } from "../../api/common.ts";
import { ownsData } from "../../api/roles.ts";
import type { Method } from "../registry.ts";
import { EVENT_FIELDS, RESULT_FIELDS } from "./allowList.ts";
import { type Fields, parseFields, selectFields } from "./fields.ts";
import { type Viewer, withDisclosedRounds } from "./localMetrics.ts";

const parsed = new Map<string, Fields>();

/** Returns what a role gets of a method's result. */
export function visibleResult(method: Pick<Method, "name" | "result">, whole: unknown, role: Role): unknown {
	// Parsing strips undeclared fields. A result of the wrong shape is a bug in the node.
	const result = method.result.parse(whole);
	if (ownsData(role)) return result;
	return selectFields(fieldsOf(RESULT_FIELDS[method.name] ?? ""), result, whole);
}

/** Yields what a caller gets of the node's events. */
export async function* visibleEvents(
	events: AsyncIterable<NodeEvent>,
	viewer: Viewer,
): AsyncGenerator<NodeEvent, void, void> {
	for await (const event of withDisclosedRounds(events, viewer)) {
		const listed = EVENT_FIELDS[event.type];
		if (ownsData(viewer.caller.role)) yield event;
		else if (listed !== undefined)
			yield { ...event, data: selectFields(fieldsOf(listed), event.data) as NodeEvent["data"] };
	}
}

function fieldsOf(text: string): Fields {
	return parsed.getOrInsertComputed(text, () => parseFields(text));
}

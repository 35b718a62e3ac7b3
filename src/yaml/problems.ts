/** Finds the position of a validation issue in the text of a document. */
import { type Document, isMap, isNode, isScalar } from "yaml";
import { type Issue, keyOf } from "./issues.ts";

/** A problem in a document, with its location. */
export interface LocatedIssue {
	/** UTF-16 code units from the start of the text. */
	readonly offset: number;
	/** Dotted path; empty for the file as a whole. */
	readonly key: string;
	readonly message: string;
}

export function located(issue: Issue, document: Document): LocatedIssue {
	const { path, message, isKey } = issue;
	const node = isKey ? undefined : document.getIn(path, true);
	const offset = isNode(node) ? (node.range?.[0] ?? 0) : offsetOfKey(document, path);
	return { offset, key: keyOf(issue), message };
}

/** The offset of a key, or of the nearest enclosing key if the file does not have it. */
function offsetOfKey(document: Document, path: Issue["path"]): number {
	for (let depth = path.length; depth > 0; depth--) {
		const parent = document.getIn(path.slice(0, depth - 1), true);
		if (!isMap(parent)) continue;
		const key = parent.items
			.map((pair) => pair.key)
			.find((one) => isScalar(one) && one.value === path[depth - 1]);
		if (isScalar(key)) return key.range?.[0] ?? 0;
	}
	return 0;
}

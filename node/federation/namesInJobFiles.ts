/** Replaces the members' names in a job file's text with peer ids, so that its errors still have the right lines. */
import { isMap, isScalar, parseDocument } from "yaml";
import { unlessThrown } from "../../crypto/error.ts";
import { isPeerId } from "../../crypto/primitives/identity.ts";
import type { NamedMember } from "../../src/audit/memberNames.ts";
import { memberReferences } from "../../src/jobs/keys/memberKeys.ts";
import { peerNamed } from "./roster.ts";

/**
 * @param roster called only if the file names a member by anything but its peer id
 * @throws AlthingError `federation.ambiguous_member`
 */
export async function textWithPeerIds(
	text: string,
	roster: () => Promise<readonly NamedMember[]>,
): Promise<string> {
	const document = parseDocument(text, { schema: "failsafe", logLevel: "silent" });
	const named = memberReferences(contentOf(document)).filter((one) => !isPeerId(one.text));
	if (named.length === 0) return text;
	const members = await roster();
	const edits = named.flatMap(({ path, text: name, isKey }) => {
		const found = document.getIn(isKey ? path.slice(0, -1) : path, true);
		const node = isMap(found)
			? found.items.find(({ key }) => isScalar(key) && key.value === name)?.key
			: found;
		const peer = peerNamed(members, name);
		return peer !== undefined && isScalar(node) && node.range ? { range: node.range, peer } : [];
	});
	return edits
		.sort((a, b) => b.range[0] - a.range[0])
		.reduce((edited, { range, peer }) => edited.slice(0, range[0]) + peer + edited.slice(range[1]), text);
}

/** Undefined for malformed YAML, which the job's parser reports. */
function contentOf(document: ReturnType<typeof parseDocument>): unknown {
	return unlessThrown(() => (document.errors.length > 0 ? undefined : document.toJS()));
}

/** The check of `althing doctor` on the organization's policy. */
import type { DoctorReport } from "../api/operations/node.ts";
import type { NodeConfig } from "../config/schema.ts";
import { UNWRITTEN_TECHNIQUES } from "../config/techniques.ts";

/** Names the techniques that the node allows although its operator never listed them. */
export function policyChecks({
	techniques,
}: Pick<NodeConfig["policy"], "techniques">): DoctorReport["checks"] {
	// The schema's default is this very array, and a written list never is.
	if (techniques !== UNWRITTEN_TECHNIQUES) return [];
	const detail = `node.yaml has no policy.techniques, so this node allows ${techniques.join(", ")}. Write the list to allow fewer or others`;
	return [{ name: "policy", state: "ok", detail }];
}

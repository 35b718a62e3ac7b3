/** Tells an operator where the node's own policy is at odds with a federation's rules. It changes neither. */

import { z } from "zod";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import { allowsExactResults } from "../../federation/rules/terms.ts";
import { formatCommand } from "../common/commandLine.ts";
import type { Session } from "../common/session.ts";

const startSchema = z.object({
	configuration: z.object({
		policy: z.object({
			techniques: z.array(z.string()),
			exactDisclosures: z.string().optional(),
			autoApproveJobs: z.boolean(),
		}),
	}),
});

type Policy = z.infer<typeof startSchema>["configuration"]["policy"];

export function policyNotes(
	{ techniques, exactDisclosures, autoApproveJobs }: Policy,
	rules: Rules,
): string[] {
	if (!allowsExactResults(rules)) return [];
	const asksNobody = [exactDisclosures, rules.privacyFloor.exactDisclosures ?? "allow"].every(
		(rule) => rule === "allow",
	);
	return [
		!techniques.includes("study") &&
			`This node's policy refuses studies. To consent to them, stop the node and run \`${formatCommand(["start", "--allow-technique", "study"])}\`.`,
		exactDisclosures === "refuse" &&
			"This node's policy refuses exact results (policy.exactDisclosures), whatever the rules allow.",
		autoApproveJobs &&
			asksNobody &&
			"This node has policy.autoApproveJobs, so it will release exact results without manual approval. To prevent that, remove policy.exactDisclosures: allow.",
	].filter((note) => note !== false);
}

/** Reads the policy in force from the audit log, because the file may have changed since the node started. */
export async function notePolicy({ client, out }: Session, rules: Rules): Promise<void> {
	if (out.json || !allowsExactResults(rules)) return;
	const { entries } = await (await client()).call("audit.entries", { types: ["node.started"], limit: 1 });
	const policy = startSchema.safeParse(entries[0]?.facts).data?.configuration.policy;
	for (const note of policy === undefined ? [] : policyNotes(policy, rules)) out.note(`warning: ${note}`);
}

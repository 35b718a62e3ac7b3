/** The members whose approval a federated training waits for. */
import type { JointParts } from "./parts.ts";
import type { OwnProposal } from "./runs.ts";

export type WaitFor = NonNullable<OwnProposal["waitFor"]>;

/** Returns whom a proposal waits for. Each member must name a file, so by default that is everyone. */
export function chooseWaitFor({ rules }: JointParts, waitFor: WaitFor | undefined): WaitFor {
	return waitFor ?? rules()?.jobDefaults?.waitFor ?? "all";
}

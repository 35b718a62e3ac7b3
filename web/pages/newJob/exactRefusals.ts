/** Asks the node whether it would allow a training without noise, so that the form offers one only then. */
import { call } from "../../rpc/call.ts";
import { columnsOf, type Dataset, isLabel } from "./columns.ts";
import type { Surroundings } from "./surroundings.ts";

const BY_POLICY = "this organization’s policy does not allow it";

/** The refusals that no other input in the form would avoid. The check of the job itself shows all others. */
const REASONS: Readonly<Record<string, string>> = {
	"job.below_privacy_floor": "the federation’s charter does not allow it",
	"job.upgrade_needed": "a member must upgrade first",
	"policy.technique": BY_POLICY,
	"policy.exact_disclosure": BY_POLICY,
	"policy.exact_results": "the dataset has reached this organization’s yearly limit of exact results",
	"rpc.forbidden": "only an admin may run local training without noise",
};

export async function findExactRefusals(
	dataset: Dataset,
	signal: AbortSignal,
): Promise<Surroundings["exactRefusals"]> {
	const { name, schema } = dataset;
	const data = {
		set: name,
		...(schema.label.kind === "none" && { label: columnsOf(dataset).find(isLabel)?.name }),
	};
	async function findRefusal(technique: string): Promise<string | undefined> {
		const file = JSON.stringify({ technique, data, privacy: { mechanism: "none" } });
		const { problems } = await call("job.check", { file }, signal);
		return problems.map(({ code }) => REASONS[code]).find(Boolean);
	}
	const [together, alone] = await Promise.all(["federated_learning", "local_training"].map(findRefusal));
	return { together, alone };
}

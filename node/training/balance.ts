import { hasCode } from "../../crypto/error.ts";
import type { RpcClient } from "../rpc/client.ts";

/** The ledger's total epsilon for a dataset. */
export interface Balance {
	readonly dataset: string;
	readonly epsilon: number;
}

/** Read it before the job is submitted, because its first round may be charged at once. */
export async function balanceOf(client: Pick<RpcClient, "call">, dataset: string): Promise<Balance> {
	const { budgets } = await client.call("budget.show", { dataset }).catch((error: unknown) => {
		if (hasCode(error, "budget.not_found")) return { budgets: [] };
		throw error;
	});
	return { dataset, epsilon: budgets[0]?.epsilonSpent ?? 0 };
}

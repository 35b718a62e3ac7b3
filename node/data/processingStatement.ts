/** Reads and updates a dataset's record of processing, which is stored only in the audit log. */
import type { Statement } from "../../src/audit/declarations/statement.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";

export async function latestStatement(audit: AuditLog, dataset: string): Promise<Statement> {
	const [latest] = await audit.latest(1, { types: ["processing.stated"], dataset });
	return latest?.facts ?? {};
}

/** Logs the updated statement and returns it. Omitted keys keep their values. */
export async function updateStatement(
	audit: AuditLog,
	dataset: string,
	changes: Statement,
	actor: string | undefined,
): Promise<Statement> {
	const facts = { ...(await latestStatement(audit, dataset)), ...changes };
	if (facts.specialCategories?.length === 0) delete facts.specialCondition;
	await audit.append({ type: "processing.stated", actor, dataset, facts });
	return facts;
}

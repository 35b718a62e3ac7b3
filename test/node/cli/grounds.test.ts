/** Asking for a dataset's purpose and legal basis. */
import { expect, it } from "vitest";
import { completeBy, givenGrounds, groundsArguments } from "#node/cli/data/statement/completion.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";

/** @param answers undefined for a script */
async function completed(known: Statement, answers?: string[], given = known) {
	const seen = { questions: [] as string[], notes: [] as string[], stated: [] as Statement[] };
	const call = async (_: string, { statement }: { statement?: Statement }) => {
		if (statement !== undefined) seen.stated.push(statement);
		return { ...known, ...statement };
	};
	const ask = async (question: string) => answers![seen.questions.push(question) - 1]!;
	const node = { call } as unknown as RpcClient;
	await completeBy(answers && ask, node, { note: (text) => seen.notes.push(text) }, "heart", given);
	return seen;
}

it("asks for an Article 9 condition only for special categories, and repeats an invalid answer", async () => {
	const health = await completed({}, ["x".repeat(501), "Research", "7", "5", "health, genetic", "research"]);
	expect(health.stated).toEqual([
		{
			purpose: "Research",
			legalBasis: "public_task",
			specialCategories: ["health", "genetic"],
			specialCondition: "research",
		},
	]);
	expect(health.notes).toEqual([]);
	const plain = await completed({ purpose: "Billing" }, ["contract", "none"]);
	expect(plain.stated).toEqual([{ legalBasis: "contract", specialCategories: [] }]);
	expect(plain.questions).toHaveLength(2);
});

it.each([[undefined], [["", "", ""]]])(
	"records nothing and gives a hint for the answers %j",
	async (answers) => {
		const { stated, notes } = await completed({}, answers);
		expect(stated).toEqual([]);
		expect(notes).toEqual([
			expect.stringContaining("compliance processing heart --purpose ... --legal-basis ..."),
		]);
	},
);

it("says nothing if the grounds are stated", async () => {
	const seen = await completed({ purpose: "Billing", legalBasis: "contract", specialCategories: [] }, []);
	expect(seen).toEqual({ questions: [], notes: [], stated: [] });
});

it.each(["None", "NONE", "no"])("does not take %s for a special category", async (answer) => {
	const { stated } = await completed({ purpose: "Billing", legalBasis: "contract" }, [answer, ""]);
	expect(stated).toEqual([{ specialCategories: [] }]);
});

it("warns if a dataset keeps the grounds of an earlier one with its name", async () => {
	const known: Statement = { purpose: "Billing", legalBasis: "contract", specialCategories: [] };
	const { notes } = await completed(known, undefined, { purpose: "Billing" });
	expect(notes).toEqual([expect.stringContaining("keeps the legal basis and special categories stated for")]);
});

it("refuses flags that are invalid or contradict each other", () => {
	expect(givenGrounds({})).toBeUndefined();
	expect(givenGrounds({ purpose: "x".repeat(500) })).toBeDefined();
	expect(() => givenGrounds({ purpose: "x".repeat(501) })).toThrow("--purpose");
	expect(() => givenGrounds({ specialCategories: [], specialCondition: "research" })).toThrow(
		"cannot be used",
	);
});

it("turns answers into flags", () => {
	const flags = groundsArguments({ legalBasis: "consent", specialCategories: [] });
	expect(flags).toEqual(["--legal-basis", "consent", "--special-categories", "none"]);
});

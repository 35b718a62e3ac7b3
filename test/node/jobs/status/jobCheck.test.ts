import { expect, it } from "vitest";
import { checkJobFile } from "../../../../node/jobs/status/jobCheck.ts";

const FILE =
	"{ name: rows, technique: query, data: { set: visits }, query: { kind: count, privacy: { epsilon: 1, delta: 1e-6 } } }";
const MEMBER = { peer: "", organization: "", self: false, fit: "matches", message: "" } as const;

it.each([
	["policy.no_data", 3, true],
	["policy.no_data", 4, false],
	["policy.epsilon", 3, false],
])("with %s and %i of 4 members needed, returns a spec: %s", async (code, needed, hasSpec) => {
	const { problems, spec } = await checkJobFile(FILE, async () => ({
		problems: [{ code, message: "refused" }],
		schemas: { members: Array(4).fill(MEMBER), needed, enough: "yes", summary: "" },
	}));
	expect(problems).toMatchObject([{ code }]);
	expect(spec !== undefined).toBe(hasSpec);
});

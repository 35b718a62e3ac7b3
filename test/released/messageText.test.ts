/** No code looks for words in our own messages, so that they can be reworded. Use a code and facts instead. */
import { join } from "node:path";
import { expect, it } from "vitest";
import { findMessageMatches } from "./sourceText/matching.ts";
import { writeTree } from "./sourceText/writeTree.ts";

/** The number of searches that each file may have. */
const ALLOWED: Readonly<Record<string, number>> = {
	// These read the messages of libraries, servers and the operating system.
	"node/cli/main.ts": 1,
	"node/data/sources/engine/engineMemory.ts": 1,
	"node/data/sources/postgres/postgresConnection.ts": 2,
	"node/data/sources/tables/parquetTable.ts": 2,
	"node/integrations/alerts/routes/smtp.ts": 1,
	"node/jobs/runs/failures.ts": 1,
	"node/store/levelFailure.ts": 1,
	"src/learning/trainer.ts": 1,
	"src/yaml/issues.ts": 1,

	// These look for a code, a state, a command, a flag or a key, whose names never change.
	"node/cli/common/exitCodes.ts": 2,
	"node/cli/train/result/following.ts": 1,
	"node/jobs/status/jobCheck.ts": 1,
	"node/training/cohort.ts": 1,
	"sdk/python/src/althing_node/advice.py": 1,
	"sdk/python/src/althing_node/testnet.py": 2,
	"sdk/r/R/advice.R": 2,
	"sdk/r/R/testnet.R": 3,
	"web/pages/compliance/Remedy.tsx": 1,
	"web/pages/registers/refusals.ts": 1,

	// A compliance report shortens the statements that an audit log holds.
	"src/compliance/reporting/sections/statements.ts": 2,
};

it("no code outside the released folders searches our messages for words", { tags: ["core"] }, () => {
	const matches = Object.entries(findMessageMatches(join(import.meta.dirname, "../..")));
	const unlisted = matches.filter(([file, found]) => found.length > (ALLOWED[file] ?? 0));
	const advice =
		"Use the message's code and facts. If only a released version's sentence exists, read it in a released folder. If the text is another program's, list the file in this test";
	expect(Object.fromEntries(unlisted), advice).toEqual({});
});

it("finds searches in each language, but not in a released folder", { tags: ["core"] }, () => {
	const searches = ['error.message.includes("is spent")', "SPENT.test(reason)", 'notice === "it is spent"'];
	const harmless = ['reason === "timeout"', 'message.replace(/\\.$/, "")', "message.includes(key)"];
	const code = ["const SPENT = /is spent$/", ...searches, ...harmless].join(";\n");
	const python = 'if "is spent" in error.message:';
	const r = 'if (grepl("is spent", one$message)) stop()';
	const root = writeTree({ "node/a.ts": code, "node/released/a.ts": code, "sdk/a.py": python, "sdk/a.R": r });
	expect(findMessageMatches(root)).toEqual({ "node/a.ts": searches, "sdk/a.py": [python], "sdk/a.R": [r] });
});

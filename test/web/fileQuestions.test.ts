import { expect, it } from "vitest";
import { askReading } from "../../web/pages/files/fileQuestions.ts";

it.each([
	["", {}],
	["-99, n.d.", { missingValues: ["-99", "n.d."] }],
	[
		"weight=-99,999; age=-9",
		{ formats: { weight: { missingValues: ["-99", "999"] }, age: { missingValues: ["-9"] } } },
	],
])("takes the codes for missing values as the node's messages write them: %s", (missingValues, expected) => {
	expect(askReading({ missingValues }, true).reading).toEqual(expected);
});

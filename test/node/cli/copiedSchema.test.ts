/** `althing data add --schema DATASET`, against a scripted node. */
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Session } from "#node/cli/common/session.ts";
import { copiedSchema } from "#node/cli/data/addDataset.ts";

const records = { name: "strikes" };
async function call(_: string, { name }: { name: string }) {
	if (name === "absent") throw new AlthingError("data.not_found", "No.");
	return { records };
}
const session = { client: async () => ({ call }) } as unknown as Session;

it("copies the schema of a registered dataset", async () => {
	expect(await copiedSchema(session, "strikes")).toEqual(records);
});

it.each(["absent", "breast-cancer", "schema.yaml", "No Name", undefined])(
	"copies nothing for %s",
	async (name) => {
		expect(await copiedSchema(session, name)).toBeUndefined();
	},
);

/** Records are aligned only by a list of common keys that this organization has too. */
import { expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { commonList } from "#crypto/psi/commonList.ts";
import { namesOf } from "#crypto/psi/keyedValues.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";
import { commonOrder, KEYS_AS_WRITTEN, keyRecords } from "#src/techniques/psi/keyRecords.ts";

it("refuses a list of common keys that holds a key that is not here", () => {
	const context = randomBytes(32);
	const records = keyRecords(["106.0"], KEYS_AS_WRITTEN, context, 4);
	const align = (normal: string) => () => commonOrder(commonList(namesOf(hashKey(context, normal))), records);
	expect(align("106")).not.toThrow();
	expect(align("1060")).toThrow(expect.objectContaining({ code: "psi.keys_changed" }));
});

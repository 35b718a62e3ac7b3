/** Whom the key `waitFor` may name. */
import { expect, it } from "vitest";
import { requireWaitable } from "#node/jobs/admission/waiting.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { charterOf } from "../jobs/oneNode.ts";

const OLD = { upgrade: { who: "peer", to: "althing 9.0.0" } } as const;
const keys = keysForTests(4);
const [, other, old, stranger] = keys.map(({ peer }) => peer) as [string, string, string, string];
const head = charterOf(keys.slice(0, 3));
const versions = {
	of: (peer: string) => (peer === old ? OLD : {}),

	allowsFastRounds: () => true,
};

it("a job is refused if it would wait for a member on another version, or for a stranger", () => {
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
	const check = (waitFor?: unknown) => () =>
		requireWaitable(
			checkAnyJob({ name: "n", technique: "query", data: { set: "t" }, query, waitFor }),
			head,
			{
				versions,
			},
		);
	expect(check("all")).toThrow("must upgrade");
	expect(check([old])).toThrow("must upgrade");
	expect(check([stranger])).toThrow("not a member");
	expect(check([other])).not.toThrow();
	expect(check()).not.toThrow();
});

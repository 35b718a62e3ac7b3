import { expect, it } from "vitest";
import { training } from "#src/catalog/allTechniques.ts";
import { ALL_TECHNIQUES } from "#src/catalog/techniques.ts";
import { TREE_KINDS } from "#src/learning/treeKinds.ts";

// node/jobs/tasks/trainingWorker.ts gives all other jobs of that name to `training`, without loading the list.
it("only trees and boosted splines take models over from the training of networks", () => {
	const others = ALL_TECHNIQUES.filter((one) => one.name === training.name && one !== training);
	expect(others.map(({ modelKinds }) => modelKinds)).toEqual([["boosted_splines"], TREE_KINDS]);
});

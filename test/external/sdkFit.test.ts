/** A regression among three nodes, from the Python SDK. */
import { expect, it, onTestFinished } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { addSlices, EXACT_RESULTS } from "../daemon/smallStudy.ts";
import { HAS_RUNTIMES, python } from "../node/models/trees/python.ts";

const SCRIPT = `
import althing_node as althing
node = althing.connect()
fit = node.glm("outcome ~ arm", data="simulated-trial")
assert "Logistic regression" in str(fit.summary())
assert fit.report("fit.csv").read_bytes().startswith(b"analysis,")
assert node.results(fit.job.id)[0].params.equals(fit.params)
print(althing.frame(node.job.show(job=fit.job.id)).ratio[1])`;

/** The odds ratio of the dataset's two-by-two table of arm and outcome. */
const ODDS_RATIO = (152 * 116) / (148 * 184);

it.skipIf(!HAS_RUNTIMES)("node.glm fits from Python", async () => {
	const fleet = await Fleet.start(3);
	onTestFinished(() => fleet.end());
	await fleet.found(EXACT_RESULTS);
	await addSlices(fleet, "simulated-trial");

	expect(Number(await python(["-c", SCRIPT], fleet.node(1).directory))).toBeCloseTo(ODDS_RATIO, 4);
});

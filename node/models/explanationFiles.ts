/** The files of an export that show each column's effect. */
import type { Captions } from "../../src/techniques/trees/explanation/captions.ts";
import type { Explanation } from "../../src/techniques/trees/explanation/effects.ts";
import { picturesOf } from "../../src/techniques/trees/explanation/pictures.ts";
import { EFFECTS_FILE, effectsJson } from "../../src/techniques/trees/explanation/tables.ts";
import type { ModelArtifact } from "../api/jobs/models.ts";
import { SVG, textFile } from "./exportedFiles.ts";

export function explanationFiles(explanation: Explanation, captions: Captions): ModelArtifact[] {
	return [
		...[...picturesOf(explanation.effects, captions)].map(([name, svg]) => textFile(name, SVG, svg)),
		textFile(EFFECTS_FILE, "application/json", effectsJson(explanation, captions)),
	];
}

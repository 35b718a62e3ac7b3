import { readSpecification } from "#src/jobs/specification.ts";
import { jobFileSchema } from "#src/techniques/training/job/jobSchema.ts";
import { validated } from "#src/techniques/training/job/jobSpec.ts";

export function parseJobSpec(text: string, file: string) {
	return validated(readSpecification(text, file, jobFileSchema), file);
}

import * as fc from "fast-check";
import { sampleSize } from "./sampleSize.ts";

/**
 * Every run of the tests tries the same cases, so that a failure belongs to the change it follows.
 * `PROPERTY_SEED=7 npm test` looks at others.
 */
fc.configureGlobal({ seed: Number(process.env.PROPERTY_SEED ?? 2026), numRuns: sampleSize(100) });

/** The neighboring relation: two datasets differ by adding or removing one record, or by replacing one. */
export type Adjacency = "addRemove" | "replaceOne";

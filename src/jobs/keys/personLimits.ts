/** The largest `rowsPerPerson`. The CLI reads it without loading the schemas of job files. */
export const MAX_ROWS_PER_PERSON = 1024;

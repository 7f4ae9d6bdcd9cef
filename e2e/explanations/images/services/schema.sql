SET password_encryption = md5;
CREATE ROLE orders LOGIN PASSWORD 'reference-only';
CREATE TABLE products (id serial PRIMARY KEY, name text, cents integer);
CREATE TABLE orders (id serial PRIMARY KEY, product integer, placed timestamptz DEFAULT now());
CREATE TABLE subscribers (email text PRIMARY KEY);
INSERT INTO products (name, cents) VALUES ('Lamp', 3900), ('Stool', 2400);
GRANT ALL ON ALL TABLES IN SCHEMA public TO orders;
GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO orders;

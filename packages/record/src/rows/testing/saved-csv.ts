/** One table, as different programs save it. The client and the gateway must both read every variant as `clean`. */
export const clean: readonly string[] = ['{"id":1,"name":"Zoë","price":2.50}', '{"id":2,"name":"Bo","price":-3}'];

export const savedAs: Readonly<Record<string, string>> = {
  plain: 'id,name,price\n1,Zoë,2.50\n2,Bo,-3\n',
  'no final line ending': 'id,name,price\n1,Zoë,2.50\n2,Bo,-3',
  'BOM and CRLF': '\ufeffid,name,price\r\n1,Zoë,2.50\r\n2,Bo,-3\r\n\x1a',
  'CR alone': 'id,name,price\r1,Zoë,2.50\r2,Bo,-3\r',
  'semicolons and decimal commas': 'id;name;price\n1;Zoë;2,50\n2;Bo;-3\n',
  tabs: 'id\tname\tprice\n1\tZoë\t2.50\n2\tBo\t-3\n',
  'a declared delimiter': '\ufeffsep=^\r\nid^name^price\r\n1^Zoë^2.50\r\n2^Bo^-3\r\n',
  'everything quoted': '\ufeff"id";"name";"price"\n"1";"Zoë";"2.50"\n"2";"Bo";"-3"\n',
  'spaces after commas': 'id, name, price\n1, "Zoë", 2.50\n2, Bo, -3\n',
  'empty rows': '\n,,\nid,name,price\n\n1,Zoë,2.50\n,,\n \n2,Bo,-3\n,,\n',
  'a title': 'Prices\nid,name,price\n1,Zoë,2.50\n2,Bo,-3\n',
  'a padded title with a comma': 'Prices, May;;\n;;\nid;name;price\n1;Zoë;2.50\n2;Bo;-3\n',
  'labels above the header': 'From:,shop\nMonth:,May\n\nid,name,price\n1,Zoë,2.50\n2,Bo,-3\n',
  'trailing delimiters': 'id,name,price,\n1,Zoë,2.50,,\n2,Bo,-3\n',
};
